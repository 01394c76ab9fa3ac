import { formatCount, formatSize } from '@env-cli/support';

import type { Facts } from './facts.ts';
import { type Check, problem, unseen, warning } from './finding.ts';
import { formatMembers } from './member-warnings.ts';
import { seenStatuses, statusesOf } from './seen-members.ts';

/** More entries than a busy leader commits while the members respond. */
const lagEntriesMax = 10_000;
/** As for the alarm `space-low`. */
const quotaShareMax = 0.8;
const showStatus = 'env-cli cluster status';

export function* quorum(facts: Facts): Check {
  const { gap } = facts.readsAll;
  if (gap === undefined) return 'A majority confirmed a strong read.';
  const hasLeader = statusesOf(facts).some(({ role }) => role === 'leader');
  // The identity needs no leader, so it shows that the member itself responds.
  if (gap.cause !== 'unavailable' || facts.identity.gap || hasLeader) return yield unseen(gap);
  return yield problem('no-leader', 'No leader responds. Start a majority of the voters.', showStatus);
}

export function* members(facts: Facts): Check {
  const { value, gap } = facts.members;
  if (gap) return yield unseen(gap);
  const statuses = statusesOf(facts);
  for (const { member, status, error } of value.reports)
    if (status === null)
      yield problem(
        'member-down',
        `Member ${member.memberId}: ${error}. Start it. If its machine is lost, use 'cluster replace'.`,
        'env-cli cluster apply FOLDER',
      );
  const leader = statuses.find(({ role }) => role === 'leader');
  const isolated = statuses.filter(({ leaderId }) => leaderId === 0);
  if (isolated.length > 0) yield problem('member-without-leader', `${formatMembers(isolated)}: No leader is known.`, showStatus);
  if (leader === undefined) return `${formatCount(statuses.length, 'member')} responded.`;
  for (const { memberId, appliedIndex } of statuses)
    if (leader.commitIndex - appliedIndex > lagEntriesMax)
      yield warning('member-behind', `Member ${memberId} is ${leader.commitIndex - appliedIndex} entries behind.`, showStatus);
  if (leader.missingVoters > 0)
    yield warning(
      'voters-missing',
      `The replication factor needs ${formatCount(leader.missingVoters, 'more voter')}.`,
      'env-cli member add --help',
    );
  else if (leader.survival.some(({ scope, survives }) => scope === 'member' && !survives))
    yield warning('no-redundancy', 'The loss of one more voter stops the cluster.', 'env-cli member list');
  if (leader.drill) yield warning('restore-drill', 'This cluster is a restore drill.', 'env-cli context show');
  return `${formatCount(statuses.length, 'member')} responded; member ${leader.memberId} is the leader.`;
}

export function* versions(facts: Facts): Check {
  const statuses = yield* seenStatuses(facts);
  if (statuses[0] === undefined) return undefined;
  const { featureLevel } = statuses[0];
  const names = [...new Set(statuses.map(({ version }) => version))].toSorted();
  if (names.length > 1)
    yield warning('versions-differ', `The members run ${names.join(' and ')}.`, 'env-cli cluster upgrade FOLDER');
  else if (statuses.every(({ featureLevelMax }) => featureLevelMax > featureLevel))
    yield warning('level-not-raised', `The feature level is still ${featureLevel}.`, 'env-cli cluster level');
  return `${names[0]}, feature level ${featureLevel}`;
}

export function* quota(facts: Facts): Check {
  const [newest] = statusesOf(facts);
  if (newest === undefined) return void (yield* seenStatuses(facts));
  const { stateBytes, quotaBytes } = newest;
  const usage = `The state uses ${formatSize(stateBytes)} of ${formatSize(quotaBytes)}.`;
  if (stateBytes >= quotaBytes) yield problem('quota-full', usage, 'env-cli cluster quota SIZE');
  else if (stateBytes >= quotaShareMax * quotaBytes) yield warning('quota-low', usage, 'env-cli cluster quota SIZE');
  return usage;
}

export function* alarms(facts: Facts): Check {
  const [newest] = statusesOf(facts);
  // Another member can lack the newest alarms.
  if (newest?.role !== 'leader') yield* seenStatuses(facts);
  for (const { kind, description = `The alarm ${kind} is active.` } of newest?.alarms ?? [])
    yield problem(`alarm-${kind}`, description, 'env-cli cluster alarms');
  return 'No alarm is active.';
}
