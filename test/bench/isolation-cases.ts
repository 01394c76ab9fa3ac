import type { LoadName, GreedyStart } from './greedy-loads.ts';

export const isolationNames = ['N1', 'N2', 'N3', 'N4', 'N5', 'N6', 'N7', 'N8', 'N9', 'N10', 'N11'] as const;
export type IsolationName = (typeof isolationNames)[number];

/** `timesCapacity` starts calls at a multiple of the rate that the last case with `inFlight` has reached. */
type Offer = GreedyStart['offer'] | { readonly timesCapacity: number };

/** What goes wrong while a service makes its calls. */
export interface IsolationCase {
  readonly name: IsolationName;
  readonly load?: LoadName;
  readonly offer?: Offer;
  /** The service stays at a follower. Otherwise, both programs use the leader. */
  readonly atFollower?: true;
  /** The other program has all addresses. */
  readonly usesAllMembers?: true;
  readonly filesMax?: number;
  readonly quotaBytes?: number;
  readonly hangs?: 'leader' | 'follower';
  /** For cases that need longer than `--seconds` to take effect. */
  readonly measureMsMin?: number;
  readonly warmMs?: number;
}

/** Longer than the timeout of a call, so that the queues have their final length. */
const steady = { warmMs: 12_000 } as const;

/** These faults use up something of each member. */
const growing = { usesAllMembers: true, warmMs: 0, measureMsMin: 20_000 } as const;

/** The cases of a group share a cluster. */
export const isolationGroups: readonly (readonly IsolationCase[])[] = [
  [
    { name: 'N1', load: 'lists', offer: { inFlight: 64 } },
    { name: 'N2', load: 'reads', offer: { inFlight: 5_000 } },
    { name: 'N9', load: 'expired token', offer: { inFlight: 256 } },
    { name: 'N9', load: 'watches', offer: { inFlight: 1_000 } },
    { name: 'N9', load: 'previews', offer: { inFlight: 256 } },
    { name: 'N9', load: 'HTTP reads', offer: { inFlight: 256 } },
    { name: 'N9', load: 'HTTP lists', offer: { inFlight: 16 } },
    { name: 'N9', load: 'audit searches', offer: { inFlight: 32 } },
    { name: 'N3', load: 'writes', offer: { inFlight: 2_000 } },
    { name: 'N3', load: 'writes', offer: { inFlight: 2_000 }, atFollower: true },
  ],
  [{ name: 'N4', load: 'leaked clients', offer: { inFlight: 8 }, filesMax: 400, ...growing }],
  [{ name: 'N5', load: 'leaked clients', offer: { inFlight: 8 }, ...growing }],
  [{ name: 'N6', load: 'large values', offer: { inFlight: 1 }, quotaBytes: 256 * 2 ** 20, ...growing }],
  [{ name: 'N7', hangs: 'leader', measureMsMin: 15_000 }],
  [{ name: 'N8', hangs: 'follower', atFollower: true, measureMsMin: 15_000 }],
  overload('lists', { inFlight: 8 }, { timesCapacity: 10 }),
  overload('reads', { inFlight: 1_000 }, { inFlight: 10_000 }),
  overload('writes', { inFlight: 400 }, { inFlight: 4_000 }),
];

/** The high offer comes twice, to show whether the memory keeps growing. */
function overload(load: LoadName, capacity: Offer, tenfold: Offer): IsolationCase[] {
  return [capacity, tenfold, tenfold].map((offer) => ({ name: 'N10', load, offer, ...steady }));
}
