import { type Decision, named, planning, stalled } from './decision.ts';
import { hasLostDisk, waitFor } from './health.ts';
import { nextId, type Observation, type Planned } from './observation.ts';
import { byId, type Plan, plannedMember, withChange, withMembers } from './plan.ts';

/** Allows a bootstrap only if nothing remains of an earlier cluster. */
export function firstPlan(seen: Observation): Decision {
  const { sets, claims, intent } = seen;
  const empty: Plan = {
    bootstrap: false,
    clusterId: '',
    members: [],
    lastId: nextId(seen) - 1,
    replacedAtMs: null,
    restore: null,
  };
  if (sets.length === 0 && claims.length === 0) {
    const members = Array.from({ length: intent.voters }, (_, at) => plannedMember(at + 1, 'voter'));
    return planning('Bootstrapping', 'Creating a cluster.', withMembers({ ...empty, bootstrap: true }, members));
  }
  const found = [
    ...sets.map(({ id, role }) => plannedMember(id, role === 'reader' ? 'reader' : 'voter', { joined: role === 'voter' })),
    ...claims
      .filter(({ id, keepUntilMs }) => keepUntilMs === null && !byId(sets, id))
      .map(({ id, kind }) => plannedMember(id, kind)),
  ];
  if (found.length === 0 && intent.restoreSource === null) {
    return stalled(
      'ClaimsRemain',
      'Only claims of former members exist. Set restoreFrom, or delete them to create an empty cluster.',
    );
  }
  return planning('Adopting', 'Using the existing volumes.', withMembers(empty, found));
}

/** Records the cluster id, and refuses members with another one. */
export function identify(seen: Planned): Decision | null {
  const { plan, cluster, responses } = seen;
  const clusterId = plan.clusterId || (cluster?.clusterId ?? '');
  const foreign = responses.filter((response) => clusterId !== '' && response.clusterId !== clusterId);
  if (foreign.length > 0) {
    return stalled(
      'ClusterChanged',
      `The data of ${named(foreign)} does not belong to cluster ${clusterId}. Attach the correct volumes, or set restoreFrom.`,
    );
  }
  if (plan.clusterId !== '') return null;
  const reason = plan.bootstrap ? 'Bootstrapping' : 'Adopting';
  if (cluster === null) return waitFor(seen, plan.members, reason);
  // The end of the bootstrap would lock out a member that has not stored the first entry.
  const silent = plan.members.filter(({ id }) => !byId(responses, id) && !hasLostDisk(seen, id));
  if (plan.bootstrap && silent.length > 0) return waitFor(seen, silent, reason);
  const joined = withChange(plan, plan.bootstrap ? plan.members : [], { joined: true });
  return planning(reason, 'Recording the cluster id.', { ...joined, bootstrap: false, clusterId });
}
