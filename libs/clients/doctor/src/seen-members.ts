import type { Facts, MemberDetails, MemberHealth, MemberStatus } from './facts.ts';
import { type Finding, notChecked, unseen } from './finding.ts';
import { formatMembers } from './member-warnings.ts';

/** The members that responded. The leader is first, or else the member with the newest state. */
export function statusesOf({ members }: Facts): MemberStatus[] {
  return (members.value?.reports.flatMap(({ status }) => status ?? []) ?? []).toSorted(
    (a, b) => Number(b.role === 'leader') - Number(a.role === 'leader') || b.term - a.term || b.appliedIndex - a.appliedIndex,
  );
}

/** Returns the members that responded, and yields the others as not checked. */
export function* seenStatuses(facts: Facts): Generator<Finding, MemberStatus[], void> {
  const { value, gap } = facts.members;
  if (gap) yield unseen(gap);
  const silent = value?.reports.filter(({ status }) => status === null).map(({ member }) => member) ?? [];
  if (silent.length > 0) yield notChecked('member-unseen', `${formatMembers(silent)} did not respond.`, 'env-cli cluster status');
  return statusesOf(facts);
}

/** Like {@link seenStatuses}, for the health of the members. */
export function* seenHealth(facts: Facts): Generator<Finding, (MemberHealth & Pick<MemberStatus, 'memberId' | 'role'>)[], void> {
  const statuses = yield* seenStatuses(facts);
  return statuses.flatMap(({ health, memberId, role }) => (health === undefined ? [] : [{ ...health, memberId, role }]));
}

export function detailsOf(statuses: readonly MemberStatus[]): (MemberDetails & Pick<MemberStatus, 'memberId'>)[] {
  return statuses.flatMap(({ health, memberId }) => (health?.details === undefined ? [] : [{ ...health.details, memberId }]));
}

/** A command that needs the folder of `cluster init`. A standalone member has none, so it gets one that only shows its status. */
export function folderCommand(facts: Facts, command: string): string {
  return statusesOf(facts).some(({ health }) => health?.details?.standalone) ? 'env-cli cluster status' : command;
}
