import { type Decision, named, planning } from './decision.ts';
import { isLost } from './health.ts';
import { type Led, listed, nextId } from './observation.ts';
import { byId, plannedMember, type PlannedMember, roleOf, staying, withChange, withMembers } from './plan.ts';

/** Frequent losses have a common cause, which new members do not fix. */
const automaticIntervalMs = 3_600_000;

/** Plans a new member for a voter that is lost or marked, one at a time. Other members leave, and the resize creates new ones. */
export function planReplacement(seen: Led): Decision | null {
  const { plan, intent, nowMs } = seen;
  const isRequested = (id: number): boolean => byId(seen.sets, id)?.replaceRequested === true;
  const isDue = (id: number): boolean => intent.replaceLostAfterMs !== null && isLost(seen, id);
  const isNeedless = ({ id, replaces }: PlannedMember): boolean =>
    !listed(seen, id) && listed(seen, replaces)?.connected === true && !isRequested(replaces);

  const dropped = staying(plan).filter(
    (member) => roleOf(member) !== 'voter' && (isRequested(member.id) || isDue(member.id) || isNeedless(member)),
  );
  if (dropped.length > 0)
    return planning('Removing', `Removing ${named(dropped)}.`, withChange(plan, dropped, { leaving: true }));
  if (plan.members.some(isReplacing)) return null;

  const voters = staying(plan, 'voter');
  const requested = voters.find(({ id }) => isRequested(id));
  const allowed = plan.replacedAtMs === null || nowMs - plan.replacedAtMs >= automaticIntervalMs;
  const old = requested ?? voters.find(({ id }) => allowed && isDue(id));
  if (!old) return null;
  const next = withMembers(plan, [plannedMember(nextId(seen), 'voter', { replaces: old.id })]);
  return planning('Replacing', `Replacing member ${old.id}.`, requested ? next : { ...next, replacedAtMs: nowMs });
}

export function isReplacing({ joined, replaces }: PlannedMember): boolean {
  return !joined && replaces !== 0;
}
