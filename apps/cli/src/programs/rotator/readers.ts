import type { RotationState } from '@env-cli/rotation';

import type { Evidence, Facts } from './plan.ts';

/** The state remembers so many holders, and so many readers. `unlistedReader` stands for the others. */
const rememberedMax = 100;

// These stand in the lists beside the instances. No instance has such a name.

/** After a repair, the reads of the lost steps are unknown. */
export const unknownReader = 'a program from before the repair';
/** A list was full, a repair has reset it, or an old state has none. A member may have forgotten the read. */
export const unlistedReader = 'a program that the state does not list';
/**
 * Whatever connects to the target. A connection of a user shows that programs have its password, and that it works for them.
 * Connections of the old user count as a reader until the new user has one: programs that cannot log in look like programs that have moved.
 */
export const connectedReader = 'a connection';

const standIns: ReadonlySet<string> = new Set([unknownReader, unlistedReader, connectedReader]);

/**
 * Keeps the order, so that a full list causes no further writes. `followers` need no place, because a subscription returns after the
 * restart of a member.
 */
export function remembered(names: readonly string[], followers: readonly string[] = []): string[] {
  const all = [...new Set(names)];
  const surplus = new Set(all.filter((name) => !standIns.has(name)).slice(rememberedMax));
  const kept = all.filter((name) => !surplus.has(name));
  for (const name of followers) surplus.delete(name);
  return surplus.size === 0 || kept.includes(unlistedReader) ? kept : [...kept, unlistedReader];
}

/** An old state has no list of reads, and the members have forgotten them at their upgrade. */
export function withLists(state: RotationState): RotationState {
  if (state.holders !== undefined) return state;
  const { phase } = state;
  return { ...state, holders: phase === 'prepared' ? [] : [unlistedReader], readers: phase === 'idle' ? [] : [unlistedReader] };
}

/** Adds those that have the published password, because a member forgets their reads at a restart. */
export function withHolders(before: RotationState, { published, target, evidence }: Facts): RotationState {
  const state = withLists(before);
  const isConnected = published !== null && (target.connections.get(published.user) ?? 0) > 0;
  const found = [...(evidence?.holders ?? []), ...(isConnected ? [connectedReader] : [])];
  // Beside a prepared password, the published one is already the old one.
  const list = state.phase === 'prepared' ? 'readers' : 'holders';
  return { ...state, [list]: remembered([...(state[list] ?? []), ...found], evidence?.followers) };
}

/** Those that have had the old password, and show no sign of the new one. */
export function readersOf({ readers = [], holders = [] }: RotationState, evidence: Evidence, isOldConnected: boolean): string[] {
  const served = new Set([...holders, ...evidence.holders]);
  served.delete(unlistedReader);
  const all = new Set([...readers, ...evidence.readers, ...(isOldConnected ? [connectedReader] : [])]);
  return [...all].filter((name) => !served.has(name));
}
