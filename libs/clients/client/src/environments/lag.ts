import type { Lag as WireLag } from '@env-cli/wire';

/** How old a state can be. Copies report it, and so does a member that has lost its leader. */
export interface Lag {
  /** The state has all writes that were acknowledged this many milliseconds before the response. 2^31 s if that is unknown. */
  readonly ageMs: number;
  /** Why the state falls behind. Null for a healthy copy. */
  readonly problem: string | null;
}

/** The property `lag` of a result, which is absent for a current state. */
export function lagProperty(lag: WireLag | undefined): { readonly lag?: Lag } {
  if (lag === undefined) return {};
  const ageMs = Number(lag.age?.seconds ?? 0n) * 1000 + Math.ceil((lag.age?.nanos ?? 0) / 1e6);
  return { lag: { ageMs: Math.max(0, ageMs), problem: lag.problem === '' ? null : lag.problem } };
}

/** The lag now, of a state that had `lag` at an earlier time of `performance.now()`. */
export function lagSince(lag: Lag, atMs: number): Lag {
  return { ...lag, ageMs: lag.ageMs + Math.ceil(performance.now() - atMs) };
}
