/** The load of all readers at one time. */
export interface LoadSample {
  readonly atMs: number;
  /** For each reader, the value of each metric that it returned. */
  readonly readers: readonly Readonly<Record<string, number>>[];
}

export interface ScalingPolicy {
  readonly replicasMin: number;
  readonly replicasMax: number;
  /** The intended average of each metric. */
  readonly targets: Readonly<Record<string, number>>;
  /** The time for which the load must be too high. */
  readonly upCooldownMs: number;
  /** The time for which the load must be too low. */
  readonly downCooldownMs: number;
}

const tolerance = 0.1;
/** The load in a longer time without samples is unknown. */
export const sampleGapMsMax = 60_000;
/** Each new reader needs a copy of the state, so their number grows at most by this factor. */
const growthMax = 2;

/** Returns the number of readers for the samples, which are sorted by time. */
export function desired(samples: readonly LoadSample[], policy: ScalingPolicy, nowMs: number): number {
  const current = samples.at(-1)?.readers.length ?? 0;
  const needs = (windowMs: number): number[] => {
    const window = samples.slice(
      Math.max(
        0,
        samples.findLastIndex(({ atMs }) => atMs <= nowMs - windowMs),
      ),
    );
    const covered = window.length > 0 && window[0]!.atMs <= nowMs - windowMs;
    const steady = window.every(
      ({ atMs, readers }, at) => readers.length === current && (window[at + 1]?.atMs ?? nowMs) - atMs <= sampleGapMsMax,
    );
    return covered && steady ? window.map((sample) => needed(sample, policy)) : [current];
  };
  const up = Math.min(current * growthMax, ...needs(policy.upCooldownMs));
  const down = Math.max(...needs(policy.downCooldownMs));
  return Math.max(policy.replicasMin, Math.min(policy.replicasMax, up > current ? up : Math.min(current, down)));
}

function needed({ readers }: LoadSample, { targets }: ScalingPolicy): number {
  const counts = Object.entries(targets).map(([metric, target]) => {
    const count = readers.reduce((sum, reader) => sum + (reader[metric] ?? 0), 0) / target;
    if (Math.abs(count - readers.length) <= tolerance * readers.length) return readers.length;
    // A reader that returns no value can be overloaded.
    return Math.max(Math.ceil(count), readers.every((reader) => metric in reader) ? 0 : readers.length);
  });
  return Math.max(...counts);
}
