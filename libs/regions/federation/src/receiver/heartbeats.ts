/** A region counts as silent after this time without a heartbeat. */
export const silentAfterMs = 10_000;

/** Heartbeats that are kept. At the limit, every second one is dropped, so a large lag is less precise. */
const samplesMax = 4_096;

/** The heartbeats of one region, on the monotonic clock of this member. No clocks of two regions are compared. */
export class Heartbeats {
  /** Why the last call failed. Null while heartbeats arrive. */
  problem: string | null = null;
  readonly #startMs: number;
  /** The last time at which the region had each revision, oldest first. */
  #samples: { readonly revision: number; readonly atMs: number }[] = [];

  constructor(nowMs: number) {
    this.#startMs = nowMs;
  }

  add(revision: number, atMs: number): void {
    this.problem = null;
    while ((this.#samples.at(-1)?.revision ?? -1) >= revision) this.#samples.pop();
    if (this.#samples.length >= samplesMax) this.#samples = this.#samples.filter((_, at) => at % 2 === 0);
    this.#samples.push({ revision, atMs });
  }

  /** The time since the last heartbeat, or since this member became the leader. */
  silentMs(nowMs: number): number {
    return this.lagMs(Infinity, nowMs);
  }

  /** The time since the last heartbeat whose revision a copy has reached. It does not include the way of the heartbeat. */
  lagMs(position: number, nowMs: number): number {
    return nowMs - (this.#samples.findLast(({ revision }) => revision <= position)?.atMs ?? this.#startMs);
  }
}
