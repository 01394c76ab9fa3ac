import type { Index } from './entry.ts';
import type { MemberState } from './member-state.ts';

/** Requests entries that are only on disk, from `from` up to `to` (exclusive). Returns the id of the request. */
export function requestLoad(member: MemberState, from: Index, to: Index, bytesMax: number): number {
  const id = ++member.lastLoadId;
  member.out.push({ kind: 'load', id, from, to, bytesMax });
  return id;
}
