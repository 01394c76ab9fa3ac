import type { Entry, EntryKind, Index } from './entry.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import { sendAppends } from './replication.ts';

/** Appends one entry to the log of the leader. Sends the entry to all followers while the disk stores it. */
export function appendEntry(member: MemberState, leaderState: LeaderState, kind: EntryKind, data: Uint8Array): Entry {
  const entry: Entry = { index: (member.log.lastIndex + 1) as Index, term: member.term, kind, data };
  const entries = [entry];
  member.log.append(entries);
  member.out.store(entries);
  for (const progress of leaderState.followers.values()) sendAppends(member, progress, false);
  return entry;
}
