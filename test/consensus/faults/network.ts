import type { MemberNetwork } from '../../support/cluster.ts';

/** The connection from one member to another, in one direction. */
export interface Link {
  readonly from: number;
  readonly to: number;
}

/** A fault that affects some links. */
export interface NetworkFault {
  readonly links: readonly Link[];
  /** `cut` drops everything, and the sender gets no error. */
  readonly kind: 'cut' | 'delay' | 'loss';
  /** For `delay`: the delay in each direction. For `loss`: the delay of a lost packet, if the network cannot drop packets. */
  readonly delayMs?: number;
  /** For `loss`: the percentage of lost packets. */
  readonly lossPercent?: number;
}

/** A network with faults between members. Clients can always reach all members. */
export interface FaultyNetwork extends MemberNetwork {
  /** The name of the implementation, for messages. */
  readonly name: string;
  /** The supported kinds of faults. */
  readonly kinds: readonly NetworkFault['kind'][];
  /** Replaces all current faults. An empty list removes them. Resolves once the change is in effect. */
  set(faults: readonly NetworkFault[]): Promise<void>;
  /** Removes everything that was created. All members must have exited. */
  close(): Promise<void>;
}

/** The links between two groups of members, in both directions. */
export function linksBetween(one: readonly number[], other: readonly number[]): Link[] {
  return one.flatMap((a) => other.flatMap((b) => (a === b ? [] : [link(a, b), link(b, a)])));
}

export function link(from: number, to: number): Link {
  return { from, to };
}

/** All links between members. */
export function allLinks(ids: readonly number[]): Link[] {
  return ids.flatMap((from) => ids.flatMap((to) => (from === to ? [] : [link(from, to)])));
}
