import { assert } from '@env-cli/support';

import { decodeConfiguration, haveSameQuorums } from './configuration.ts';
import type { Entry, Index } from './entry.ts';
import { trackFollowers } from './leading.ts';
import { requestLoad } from './loads.ts';
import type { MemberState } from './member-state.ts';
import { advanceCommit, sendAppends } from './replication.ts';
import { onLeaderConfigurationChange } from './transfer.ts';

/**
 * Passes committed entries to the state if they are durable in the log of this member. The state must never be ahead of the log.
 */
export function applyCommitted(member: MemberState): void {
  const { log, applyProgress, limits } = member;
  while (member.installing === null) {
    const next = (applyProgress.applyingIndex + 1) as Index;
    const end = (Math.min(log.commitIndex, log.flushedIndex) + 1) as Index;
    const spaceBytes = applyProgress.spaceBytes(limits.applyingBytesMax);
    if (next >= end || spaceBytes === 0) return;
    if (next < log.cachedFromIndex) {
      const to = Math.min(end, log.cachedFromIndex) as Index;
      if (applyProgress.loadId === null)
        applyProgress.loadId = requestLoad(member, next, to, Math.min(spaceBytes, limits.appendBytesMax));
      return;
    }
    applyEntries(member, log.slice(next, end, spaceBytes));
  }
}

/** Continues with entries that were read from disk. */
export function onLoadedForApply(member: MemberState, entries: readonly Entry[]): void {
  member.applyProgress.loadId = null;
  if (member.installing !== null) return;
  assert(entries.length > 0, 'the log contains all entries that are not applied');
  for (const entry of entries) assert(member.log.has(entry.index, entry.term), 'entries from disk match the log');
  applyEntries(member, entries);
}

function applyEntries(member: MemberState, entries: readonly Entry[]): void {
  member.applyProgress.startApplying(entries);
  member.out.push({ kind: 'apply', entries });
  for (const entry of entries) if (entry.kind === 'configuration') adoptConfiguration(member, entry);
}

/**
 * Configurations take effect when they are applied, as in etcd/raft, and not when they are appended, as in the paper. They are
 * therefore never rolled back, and snapshots contain them at the same index.
 *
 * This is safe for two reasons. A leader proposes a configuration only after the previous one has taken effect and an entry of
 * its term is committed (`membership.ts`). A member does not campaign while a committed configuration has not taken effect
 * (`election.ts`).
 */
function adoptConfiguration(member: MemberState, entry: Entry): void {
  const before = member.configuration;
  member.configuration = decodeConfiguration(entry.data);
  member.configurationConfirmed = haveSameQuorums(before, member.configuration);
  member.configurationIndex = entry.index;
  member.log.configurationAdopted(entry.index);
  const { role } = member;
  if (role.kind !== 'leader') return;
  trackFollowers(member, role, true);
  onLeaderConfigurationChange(member, role);
  // With other voters, the quorum is different: more entries can be committed now, and new followers need the log.
  advanceCommit(member, role);
  for (const progress of role.followers.values()) sendAppends(member, progress, progress.state === 'probe');
}
