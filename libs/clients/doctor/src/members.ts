import { formatCount, shellWord } from '@env-cli/support';

import type { Facts, MemberReport } from './facts.ts';
import { type Check, type Finding, notChecked, problem, unseen, warning } from './finding.ts';
import { lostMajorityOf } from './majority.ts';
import { formatMembers } from './member-warnings.ts';
import { detailsOf, folderCommand, statusesOf } from './seen-members.ts';

/** More entries than a busy leader commits while the members respond. */
const lagEntriesMax = 10_000;
const showStatus = 'env-cli cluster status';
const apply = 'env-cli cluster apply FOLDER';

export function* quorum(facts: Facts): Check {
  const { gap } = facts.readsAll;
  if (gap === undefined) return 'A majority confirmed a strong read.';
  const reports = facts.members.value?.reports ?? [];
  const lost = lostMajorityOf(reports);
  const hasLeader = reports.some((report) => (report.status ?? (isBusy(report) ? report.member : null))?.role === 'leader');
  // The identity needs no leader, so it shows that the member itself responds.
  if (gap.cause !== 'unavailable' || facts.identity.gap || (hasLeader && lost === null)) return yield unseen(gap);
  if (lost !== null) return yield problem('no-leader', `No leader responds. ${lost.message}`, lost.command);
  const step =
    reports.length > 0
      ? 'A majority of the voters runs. If this lasts, check their logs and the port between them.'
      : 'Start a majority of the voters. If they are lost, see "A lost majority" in docs/operate/operating.md.';
  return yield problem('no-leader', `No leader responds. ${step}`, showStatus);
}

/** Whether `cluster replace` can work now. It needs a leader, and replaces only voters. */
export function isReplaceable({ readsAll }: Facts, { role }: { readonly role: string }): boolean {
  return readsAll.gap === undefined && role !== 'learner';
}

/** The member sent no status, but is connected to the called member as a peer. */
function isBusy(report: MemberReport): boolean {
  return report.status === null && report.member.connected && report.silence !== 'no-api';
}

function findingOfSilent(facts: Facts, report: MemberReport): Finding {
  const { member, error } = report;
  const name = `Member ${member.memberId}`;
  if (isBusy(report)) {
    const cause = report.silence === 'late' ? ' in time. It is busy, or a firewall blocks its API port' : `: ${error}`;
    return unseen({ cause: 'unavailable', reason: '', message: `${name} is connected, but sent no status${cause}.` });
  }
  if (member.connected)
    return problem(
      'member-down',
      `${name} is connected, but has no API: ${error}. Check its log and the firewall. It can be waiting for its master key.`,
      showStatus,
    );
  if (lostMajorityOf(facts.members.value!.reports) !== null) return problem('member-down', `${name}: ${error}.`, showStatus);
  const step = isReplaceable(facts, member) ? " If its machine is lost, use 'cluster replace'." : '';
  return problem('member-down', `${name}: ${error}. Start it.${step}`, apply);
}

function* units(facts: Facts): Generator<Finding> {
  for (const { memberId, unit, unitState } of detailsOf(statusesOf(facts))) {
    if (unitState === 'disabled')
      yield warning(
        'unit-disabled',
        `Member ${memberId} stays down after a reboot, because its unit is not enabled. Without a folder, run 'systemctl enable ${shellWord(unit)}' there.`,
        folderCommand(facts, apply),
      );
    if (unitState === 'unknown')
      yield notChecked(
        'unit-unknown',
        `Member ${memberId} cannot see whether its unit is enabled.`,
        folderCommand(facts, `${apply} --dry-run`),
      );
  }
}

export function* members(facts: Facts): Check {
  const { value, gap } = facts.members;
  if (gap) return yield unseen(gap);
  const statuses = statusesOf(facts);
  for (const report of value.reports) if (report.status === null) yield findingOfSilent(facts, report);
  yield* units(facts);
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
  else if (!leader.health?.details?.standalone && leader.survival.some(({ scope, survives }) => scope === 'member' && !survives))
    yield warning('no-redundancy', 'The loss of one more voter stops the cluster.', 'env-cli member list');
  if (leader.drill) yield warning('restore-drill', 'This cluster is a restore drill.', 'env-cli context show');
  return `${formatCount(statuses.length, 'member')} responded; member ${leader.memberId} is the leader.`;
}
