import type { ClusterCallersResponse } from '@env-cli/wire';

import { type Header, headerOf } from '../calls/header.ts';
import { numberOf } from '../encoding/numbers.ts';

/** The recent load of one caller on all members. */
export interface CallerLoad {
  /** A principal, or `address HOST` for calls and connections without an accepted identity. */
  readonly name: string;
  /** Its estimated share of the time of the API thread in about the last 10 s, from 0 to 1, at the member where it is highest. */
  readonly timeShare: number;
  /** A forwarded call counts at both members. */
  readonly callsPerSecond: number;
  readonly connections: number;
  /** The names and values that it wrote in about the last hour. */
  readonly writtenBytes: number;
  /** What it added to the history in about the last day. Counted only with access control, while the state fills 80 % of the quota. */
  readonly addedBytes: number;
  /** The resources of which it uses so much that other callers can suffer: `time`, `connections` or `space`. */
  readonly heavyIn: readonly string[];
  /** False for an address, a worker of the cluster, this client, a principal with a grant of `admin`, and one that is already blocked. */
  readonly blockable: boolean;
}

/** The heaviest callers of a cluster. */
export interface ClusterCallers {
  readonly header: Header;
  /** At most 30, including the first 5 by each figure. Heavy callers are first, then those with the most time. */
  readonly callers: readonly CallerLoad[];
  /** The members whose callers are missing. */
  readonly uncountedMembers: readonly { readonly memberId: number; readonly error: string }[];
}

/** @internal */
export function callersOf({ header, callers, uncountedMembers }: ClusterCallersResponse): ClusterCallers {
  return {
    header: headerOf(header),
    callers: callers.map(({ name, timeShare, callsPerSecond, connections, writtenBytes, addedBytes, heavyIn, blockable }) => ({
      name,
      timeShare,
      callsPerSecond,
      connections,
      writtenBytes: numberOf(writtenBytes),
      addedBytes: numberOf(addedBytes),
      heavyIn,
      blockable,
    })),
    uncountedMembers: uncountedMembers.map(({ memberId, error }) => ({ memberId: numberOf(memberId), error })),
  };
}
