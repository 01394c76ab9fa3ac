import { firstPlan, identify } from './bootstrap.ts';
import type { Decision } from './decision.ts';
import { memberProblem, withoutLeader } from './health.ts';
import { addReader, addVoters, followCluster, removeMembers } from './membership.ts';
import { applyObjects, deleteObjects } from './objects.ts';
import type { Led, Observation } from './observation.ts';
import { updateWithOutage } from './outage.ts';
import { planReplacement } from './replacement.ts';
import { planSize } from './resize.ts';
import { restore } from './restore.ts';
import { beginRoll, endRoll, repairPod, roll } from './roll.ts';

const ready: Decision = { state: 'ready', reason: 'Running', message: 'All members are ready.', step: null };

/** Returns the state of a Store and at most one step. The first rule that applies decides. */
export function decide(observation: Observation): Decision {
  const { plan, cluster } = observation;
  if (plan === null) return firstPlan(observation);
  const seen = { ...observation, plan };
  return (
    restore(seen) ??
    updateWithOutage(seen) ??
    applyObjects(seen) ??
    beginRoll(seen) ??
    repairPod(seen) ??
    identify(seen) ??
    (cluster === null ? withoutLeader(seen) : withLeader({ ...seen, cluster }))
  );
}

function withLeader(seen: Led): Decision {
  return (
    followCluster(seen) ??
    deleteObjects(seen) ??
    removeMembers(seen) ??
    planSize(seen, 'voter') ??
    planReplacement(seen) ??
    addVoters(seen) ??
    planSize(seen, 'reader') ??
    addReader(seen) ??
    roll(seen) ??
    memberProblem(seen) ??
    endRoll(seen) ??
    ready
  );
}
