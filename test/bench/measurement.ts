import type { Cost } from './cost-watch.ts';
import type { CpuShares } from './cpu-watch.ts';

/** The result of one run in one round. */
export interface Measurement {
  /** Written variables or keys per second, or reads per second. */
  readonly ratePerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Number of failed calls. */
  readonly failures: number;
  readonly firstFailure: string;
  readonly cpu: CpuShares | null;
  readonly cost: Cost | null;
}

/** The results of one run in all rounds. */
export interface Summary extends Measurement {
  readonly rounds: number;
  /** (maximum rate − minimum rate) ÷ median rate. Close to 0 on an idle machine. */
  readonly spread: number;
}

export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const upper = sorted.length >> 1;
  if (sorted.length === 0) return Number.NaN;
  return sorted.length % 2 === 1 ? sorted[upper]! : (sorted[upper - 1]! + sorted[upper]!) / 2;
}

/** Combines rounds: the medians, the sum of all failures, and the processor time of the round with the most disturbance. */
export function summary(rounds: readonly Measurement[]): Summary {
  const rates = rounds.map((round) => round.ratePerSecond);
  const cpus = rounds.flatMap((round) => round.cpu ?? []);
  const costs = rounds.flatMap((round) => round.cost ?? []);
  return {
    rounds: rounds.length,
    ratePerSecond: median(rates),
    p50Ms: median(rounds.map((round) => round.p50Ms)),
    p99Ms: median(rounds.map((round) => round.p99Ms)),
    failures: rounds.reduce((sum, round) => sum + round.failures, 0),
    firstFailure: rounds.find((round) => round.firstFailure !== '')?.firstFailure ?? '',
    cpu: cpus.toSorted((a, b) => b.others - a.others)[0] ?? null,
    cost:
      costs.length === 0
        ? null
        : {
            cpuSeconds: median(costs.map((cost) => cost.cpuSeconds)),
            writtenMib: median(costs.map((cost) => cost.writtenMib)),
          },
    spread: (Math.max(...rates) - Math.min(...rates)) / median(rates),
  };
}

/** Combines the equally long slices of a round. Rates and costs are means, so that rare work such as a checkpoint counts. */
export function joined(slices: readonly Measurement[]): Measurement {
  const { p50Ms, p99Ms, failures, firstFailure } = summary(slices);
  const mean = (of: (slice: Measurement) => number): number => slices.reduce((sum, slice) => sum + of(slice), 0) / slices.length;
  const ratePerSecond = mean((slice) => slice.ratePerSecond);
  const cores = (key: keyof CpuShares): number => mean((slice) => slice.cpu![key]);
  const each = (key: keyof Cost): number => mean((slice) => slice.cost![key] * slice.ratePerSecond) / ratePerSecond;
  return {
    ratePerSecond,
    p50Ms,
    p99Ms,
    failures,
    firstFailure,
    cpu: slices.every(({ cpu }) => cpu)
      ? { members: cores('members'), clients: cores('clients'), others: cores('others') }
      : null,
    cost: slices.every(({ cost }) => cost) ? { cpuSeconds: each('cpuSeconds'), writtenMib: each('writtenMib') } : null,
  };
}
