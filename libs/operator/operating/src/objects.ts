import { type Decision, planning, working } from './decision.ts';
import { type Led, listed, type Planned } from './observation.ts';
import { byId, roleOf, staying } from './plan.ts';

/** The volume of a former voter is evidence, and a source for a recovery. That of a reader is deleted at once. */
const voterClaimKeepMs = 7 * 86_400_000;

/** Gives each member its StatefulSet and each pod its role. This restarts nothing. */
export function applyObjects({ plan, sets, pods, intent, cluster }: Planned): Decision | null {
  // An election can need the vote of a member that is going to leave.
  for (const member of cluster === null ? plan.members : staying(plan)) {
    const [set, pod, role] = [byId(sets, member.id), byId(pods, member.id), roleOf(member)];
    const message = 'Writing the objects of the members.';
    if (set?.revision !== intent.revision || set.role !== role)
      return working('Applying', message, { kind: 'apply-set', member });
    if (pod && pod.role !== role) return working('Applying', message, { kind: 'label-pod', member });
  }
  return null;
}

/** Deletes the objects of members, but only after the cluster has removed them. */
export function deleteObjects(seen: Led): Decision | null {
  const { plan, sets, claims, nowMs } = seen;
  const message = 'Deleting the objects of former members.';
  const left = plan.members.find(({ id, leaving }) => leaving && !listed(seen, id));
  if (left) {
    const { id, kind } = left;
    if (byId(sets, id)) return working('Cleaning', message, { kind: 'delete-set', id });
    const keepUntilMs = nowMs + (kind === 'voter' ? voterClaimKeepMs : 0);
    if (byId(claims, id)?.keepUntilMs === null) return working('Cleaning', message, { kind: 'retire-claim', id, keepUntilMs });
    return planning('Cleaning', message, { ...plan, members: plan.members.filter((member) => member !== left) });
  }
  // A higher id belongs to a newer plan.
  const isFormer = ({ id }: { readonly id: number }): boolean =>
    id <= plan.lastId && !byId(plan.members, id) && !listed(seen, id);
  const set = sets.find(isFormer);
  if (set) return working('Cleaning', message, { kind: 'delete-set', id: set.id });
  for (const { id, keepUntilMs } of claims.filter(isFormer)) {
    // A claim from before a restore can contain newer data than the cluster.
    if (keepUntilMs === null) return working('Cleaning', message, { kind: 'retire-claim', id, keepUntilMs: Infinity });
    if (keepUntilMs <= nowMs) return working('Cleaning', message, { kind: 'delete-claim', id });
  }
  return null;
}
