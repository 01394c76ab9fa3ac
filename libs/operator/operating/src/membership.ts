import { type Decision, named, planning, working } from './decision.ts';
import { isReady, waitFor } from './health.ts';
import { type Led, listed } from './observation.ts';
import { byId, plannedMember, type PlannedMember, staying, withChange, withMembers } from './plan.ts';
import { votes } from './roll-order.ts';

/** Records in the plan what the cluster has done, also at the command of an administrator. */
export function followCluster(seen: Led): Decision | null {
  const { plan, cluster } = seen;
  const unplanned = cluster.members
    .filter(({ memberId, own }) => own && !byId(plan.members, memberId))
    .map((member) => plannedMember(member.memberId, votes(member) ? 'voter' : 'reader'));
  if (unplanned.length > 0) return planning('Adopting', `Adopting ${named(unplanned)}.`, withMembers(plan, unplanned));

  const promoted = staying(plan).filter(({ id, kind, joined }) => votes(listed(seen, id)) && !(joined && kind === 'voter'));
  const replaced = promoted.map(({ replaces }) => replaces);
  // The cluster accepts no id up to its highest one.
  const removed = staying(plan).filter(({ id }) => replaced.includes(id) || (!listed(seen, id) && id <= cluster.highestId));
  if (removed.length > 0)
    return planning('Removing', `Removing ${named(removed)}.`, withChange(plan, removed, { leaving: true }));
  if (promoted.length > 0)
    return planning('Adding', `Adding ${named(promoted)}.`, withChange(plan, promoted, { kind: 'voter', joined: true }));

  const serving = staying(plan, 'reader').filter(({ id, joined }) => !joined && listed(seen, id) && isReady(seen, id));
  return serving.length > 0 ? planning('Adding', `Adding ${named(serving)}.`, withChange(plan, serving, { joined: true })) : null;
}

export function removeMembers(seen: Led): Decision | null {
  const leaving = seen.plan.members.filter((member) => member.leaving && listed(seen, member.id));
  const remaining = seen.cluster.members.filter((member) => votes(member) && !byId(leaving, member.memberId));
  const keepsQuorum = remaining.filter(({ connected }) => connected).length * 2 > remaining.length;
  const members = leaving.filter(({ id }) => keepsQuorum || !votes(listed(seen, id)));
  return members.length > 0 ? working('Removing', `Removing ${named(members)}.`, { kind: 'remove-members', members }) : null;
}

/** Repeats the request until the members vote, because an interrupted request lists a member without adding it to Raft. */
export function addVoters(seen: Led): Decision | null {
  const joining = staying(seen.plan, 'voter').filter(({ joined }) => !joined);
  if (joining.length === 0) return null;
  const member = joining.find(({ replaces }) => votes(listed(seen, replaces)));
  const members = member ? [member] : joining;
  const waiting = waitFor(seen, members, member ? 'Replacing' : 'Adding');
  if (!members.every((one) => runs(seen, one))) return waiting;
  return { ...waiting, step: member ? { kind: 'replace-member', member } : { kind: 'add-members', members } };
}

/** Adds one reader at a time, because the cluster accepts ids only in ascending order. */
export function addReader(seen: Led): Decision | null {
  const member = staying(seen.plan, 'reader').find(({ joined }) => !joined);
  if (!member || !runs(seen, member)) return null;
  return { ...waitFor(seen, [member], 'Adding'), step: { kind: 'add-members', members: [member] } };
}

function runs({ pods }: Led, { id }: PlannedMember): boolean {
  const pod = byId(pods, id);
  return pod?.running === true && !pod.terminating;
}
