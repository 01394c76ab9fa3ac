import { type Decision, named, planning } from './decision.ts';
import { isReady } from './health.ts';
import { type Led, listed, nextId } from './observation.ts';
import { byId, type MemberKind, plannedMember, type PlannedMember, staying, withChange, withMembers } from './plan.ts';
import { isReplacing } from './replacement.ts';

/** Plans the requested number of members. The number of pods never matters. */
export function planSize(seen: Led, kind: MemberKind): Decision | null {
  const { plan, intent } = seen;
  const present = staying(plan, kind);
  const lacking = (kind === 'voter' ? intent.voters : intent.readers) - present.length;
  if (lacking === 0 || present.some(isReplacing)) return null;
  if (lacking > 0) {
    const added = Array.from({ length: lacking }, (_, at) => plannedMember(nextId(seen) + at, kind));
    return planning('Adding', `Adding ${named(added)}.`, withMembers(plan, added));
  }
  const removed: PlannedMember[] = [];
  while (removed.length < -lacking)
    removed.push(
      leastNeeded(
        seen,
        present.filter((member) => !removed.includes(member)),
      ),
    );
  return planning('Removing', `Removing ${named(removed)}.`, withChange(plan, removed, { leaving: true }));
}

function leastNeeded(seen: Led, members: readonly PlannedMember[]): PlannedMember {
  const leads = (id: number): number => Number(listed(seen, id)?.role === 'leader');
  const works = (id: number): number => Number(isReady(seen, id) && listed(seen, id)?.connected === true);
  const sharing = (scope: 'region' | 'zone', id: number): number =>
    members.filter((other) => byId(seen.pods, other.id)?.[scope] === byId(seen.pods, id)?.[scope]).length;
  return members.toSorted(
    (a, b) =>
      leads(a.id) - leads(b.id) ||
      Number(a.joined) - Number(b.joined) ||
      works(a.id) - works(b.id) ||
      sharing('region', b.id) - sharing('region', a.id) ||
      sharing('zone', b.id) - sharing('zone', a.id) ||
      b.id - a.id,
  )[0]!;
}
