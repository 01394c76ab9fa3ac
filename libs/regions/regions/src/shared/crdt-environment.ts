import type { VariableCursor } from '@env-cli/keyspace';

import type { Origin } from '../mark.ts';
import { hasAll, hasWrite, unionOf, type VersionVector, type WriteId } from './version-vector.ts';

/** What all regions know about one write. */
export interface WriteHead extends WriteId {
  /** Orders concurrent writes: the clock of the region, or more if the write has replaced a higher stamp. */
  readonly stamp: number;
  readonly origin: Origin;
  readonly principal: string;
  readonly reason: string;
}

/** The part of a write that no later one has replaced. */
export interface SharedWrite extends WriteHead {
  /** Names the write as a conflict. It belongs to this region, and is 0 until the write is stored. */
  readonly number: number;
  /** By key (register-values.ts). Null is a tombstone. */
  readonly registers: ReadonlyMap<string, VariableCursor | null>;
}

/**
 * A shared environment: a map of registers, each with all its concurrent values. A write that is in `seen` but lacks a register was
 * replaced there. A deleted value therefore cannot return, whatever the clocks say.
 */
export interface CrdtEnvironment {
  readonly seen: VersionVector;
  readonly writes: readonly SharedWrite[];
}

/** Selects registers of writes. */
export type RegisterFilter = (write: SharedWrite, key: string) => boolean;

/** Commutative, associative and idempotent. Returns `own` if `other` adds nothing. It uses only the values of writes that `own` has not seen. */
export function merge(own: CrdtEnvironment, other: CrdtEnvironment): CrdtEnvironment {
  const others = new Map(other.writes.map((write) => [idOf(write), write.registers]));
  const kept = without(own, (write, key) => hasWrite(other.seen, write) && others.get(idOf(write))?.has(key) !== true);
  if (hasAll(own.seen, other.seen)) return kept;
  return { seen: unionOf(own.seen, other.seen), writes: [...kept.writes, ...unseenWrites(own, other)] };
}

export function unseenWrites<Write extends WriteId>(own: CrdtEnvironment, other: { readonly writes: readonly Write[] }): Write[] {
  return other.writes.filter((write) => !hasWrite(own.seen, write));
}

/** Adds a write of this region in place of the registers that it replaces. `head.stamp` is the clock of the region. */
export function withWrite(
  state: CrdtEnvironment,
  head: WriteHead,
  registers: SharedWrite['registers'],
  replaces: RegisterFilter,
): CrdtEnvironment {
  const { writes } = without(state, replaces);
  const untouched = new Set(writes);
  const stamp = state.writes.reduce((max, write) => (untouched.has(write) ? max : Math.max(max, write.stamp + 1)), head.stamp);
  return {
    seen: unionOf(state.seen, [head]),
    writes: registers.size === 0 ? writes : [...writes, { ...head, stamp, number: 0, registers }],
  };
}

/** Returns the same object if no register matches. */
export function without(state: CrdtEnvironment, matches: RegisterFilter): CrdtEnvironment {
  const writes = state.writes.flatMap((write) => {
    const kept = [...write.registers].filter(([key]) => !matches(write, key));
    if (kept.length === write.registers.size) return [write];
    return kept.length === 0 ? [] : [{ ...write, registers: new Map(kept) }];
  });
  return state.writes.every((write, at) => write === writes[at]) ? state : { seen: state.seen, writes };
}

/** Removes the tombstones among the `stable` writes, except those that have lost against a value and are conflicts. */
export function withoutTombstones(state: CrdtEnvironment, stable: VersionVector): CrdtEnvironment {
  const withValue = new Set(state.writes.flatMap(({ registers }) => [...registers.keys()].filter((key) => registers.get(key))));
  return without(state, (write, key) => !withValue.has(key) && hasWrite(stable, write));
}

function idOf({ writer, counter }: WriteId): string {
  return `${writer} ${counter}`;
}
