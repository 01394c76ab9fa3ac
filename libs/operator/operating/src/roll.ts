import { type Decision, planning, working } from './decision.ts';
import { hasLostDisk, isReady, memberProblem } from './health.ts';
import type { Led, Planned, PodFacts } from './observation.ts';
import { byId } from './plan.ts';
import { restartObstacle, rollOrder } from './roll-order.ts';

/** A running member can be unready for a short time, for example during an election. */
const unreadyMsMax = 120_000;

/** Records the update before its first restart. */
export function beginRoll(seen: Planned): Decision | null {
  const { plan } = seen;
  if (plan.rolling || plan.clusterId === '' || outdatedPods(seen).length === 0) return null;
  return planning('Rolling', 'Starting the update.', { ...plan, rolling: true });
}

/** Applies only if no pod is outdated and all members are ready. */
export function endRoll({ plan }: Led): Decision | null {
  return plan.rolling ? planning('Rolling', 'Completing the update.', { ...plan, rolling: false }) : null;
}

/** Deletes outdated pods that do not work. It needs no leader, because otherwise a wrong template could never be corrected. */
export function repairPod(seen: Planned): Decision | null {
  const { intent, nowMs, pods } = seen;
  // While the new template fails, a voter is more likely to return with the old one.
  const suspect = pods.some(
    (pod) =>
      pod.revision === intent.revision && pod.role === 'voter' && fails(pod) && !pod.stranded && !hasLostDisk(seen, pod.id),
  );
  const broken = outdatedPods(seen).find((pod) => fails(pod) || (!pod.ready && nowMs - pod.sinceMs >= unreadyMsMax));
  if (!broken || suspect || intent.paused || !byId(seen.sets, broken.id)?.observed) return null;
  return working('Rolling', `Restarting member ${broken.id}.`, { kind: 'delete-pod', id: broken.id });
}

/** Evicts the next outdated pod if all other members work. */
export function roll(seen: Led): Decision | null {
  const { members } = seen.cluster;
  const outdated = outdatedPods(seen);
  const order = rollOrder(members.filter(({ memberId }) => byId(outdated, memberId)));
  const next = order.find(({ memberId, connected }) => !connected || !isReady(seen, memberId)) ?? order[0];
  if (!next) return null;
  if (seen.intent.paused) return pausedRoll(seen);
  const id = next.memberId;
  const unready = members.find(({ memberId, own }) => own && memberId !== id && !isReady(seen, memberId));
  const obstacle = unready ? `member ${unready.memberId} is not ready` : restartObstacle(members, id);
  if (obstacle !== null) return memberProblem(seen) ?? working('Rolling', `The update waits, because ${obstacle}.`);
  return working('Rolling', `Restarting member ${id}.`, byId(seen.sets, id)?.observed ? { kind: 'evict-pod', id } : null);
}

/** A pause can last long, so it must not hide a lost member or a full disk. It does explain why a broken pod stays. */
function pausedRoll(seen: Led): Decision {
  const problem = memberProblem(seen);
  if (problem?.state === 'stalled' && problem.reason !== 'RollStalled') return problem;
  return working('RollPaused', 'The update waits, because upgrade.paused is set.');
}

export function outdatedPods({ pods, sets, intent }: Planned): PodFacts[] {
  return pods.filter(
    ({ id, revision, terminating }) =>
      !terminating && revision !== intent.revision && byId(sets, id)?.revision === intent.revision,
  );
}

function fails({ running, failure }: PodFacts): boolean {
  return !running || failure !== null;
}
