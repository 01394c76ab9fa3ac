import { type Decision, named, stalled, working } from './decision.ts';
import { type Led, listed, type Observation, type Planned } from './observation.ts';
import { byId, staying } from './plan.ts';
import { hasWrongState } from './roll-order.ts';

/** A pod that is not ready after this time needs an administrator. */
const startMsMax = 600_000;
/** CoreDNS returns the address of the previous pod for up to 30 s. A cache on the node can double that time. */
const staleNameMsMax = 60_000;
/** Only these reasons prove that the votes of a member are gone. A new member would have the other failures too. */
const lostDiskFailures = new Set(['directory-wiped', 'other-disk']);
const fullDiskFailures = new Set(['no-space', 'disk-full']);

export function hasLostDisk({ pods, claims }: Observation, id: number): boolean {
  return byId(claims, id)?.lost === true || lostDiskFailures.has(byId(pods, id)?.failure ?? '');
}

export function isLost(seen: Observation, id: number): boolean {
  if (listed(seen, id)?.connected !== false) return false;
  if (hasLostDisk(seen, id)) return true;
  const { intent, nowMs } = seen;
  const pod = byId(seen.pods, id);
  if (!pod?.stranded || intent.replaceLostAfterMs === null) return false;
  // The new template can be the reason why no node takes the pod.
  if (pod.revision === intent.revision && hasOutdatedPods(seen)) return false;
  return nowMs - pod.sinceMs >= intent.replaceLostAfterMs;
}

export function isReady({ pods }: Observation, id: number): boolean {
  return byId(pods, id)?.ready === true;
}

function hasOutdatedPods({ pods, intent }: Observation): boolean {
  return pods.some(({ revision, terminating }) => !terminating && revision !== intent.revision);
}

/** Whether the update has stopped this member, which has not failed for a reason of its own. */
function isRestarting(seen: Planned, id: number): boolean {
  const pod = byId(seen.pods, id);
  const wasStopped = !pod || pod.terminating || pod.revision === seen.intent.revision;
  return seen.plan.rolling === true && wasStopped && !hasLostDisk(seen, id);
}

/** Whether the update has restarted this member so recently that its name may not lead to its pod yet. */
function hasJustReturned(seen: Planned, id: number): boolean {
  const pod = byId(seen.pods, id);
  return pod?.ready === true && isRestarting(seen, id) && seen.nowMs - pod.sinceMs < staleNameMsMax;
}

/** The data of such members is intact, so this comes before any advice to restore. */
function fullDisks({ pods }: Observation, members: readonly { readonly id: number }[]): Decision | null {
  const full = members.filter(({ id }) => fullDiskFailures.has(byId(pods, id)?.failure ?? ''));
  if (full.length === 0) return null;
  const subject = full.length === 1 ? `The volume of ${named(full)} is` : `The volumes of ${named(full)} are`;
  return stalled('DiskFull', `${subject} full. Raise storage.size.`);
}

/** Waits for members, and names the problem of each one. Waiting does not help a member with a full volume. */
export function waitFor(
  seen: Observation,
  members: readonly { readonly id: number }[],
  reason: string,
  lateReason: string = reason,
): Decision {
  const full = fullDisks(seen, members);
  if (full) return full;
  const problems = members.map(
    ({ id }) => byId(seen.pods, id)?.problem ?? `Member ${id} has no pod; see the events of its StatefulSet.`,
  );
  const message = [`Waiting for ${named(members)}.`, ...problems].join(' ').trim();
  const late = seen.pods.some(({ id, ready, sinceMs }) => byId(members, id) && !ready && seen.nowMs - sinceMs >= startMsMax);
  return late ? stalled(lateReason, message) : working(reason, message);
}

export function withoutLeader(seen: Planned): Decision {
  const voters = seen.plan.members.filter(({ kind, joined }) => kind === 'voter' && joined);
  const absent = voters.filter(({ id }) => !isReady(seen, id));
  const hasMajority = absent.length * 2 < voters.length;
  const full = hasMajority ? null : fullDisks(seen, absent);
  if (full) return full;
  // The restart of the leader causes an election, or an outage if it is the only voter.
  if (absent.length === 1 && isRestarting(seen, absent[0]!.id)) return waitFor(seen, absent, 'Rolling', 'RollStalled');
  const unreached = voters.filter(({ id }) => hasJustReturned(seen, id) && !byId(seen.responses, id));
  if (absent.length === 0 && unreached.length > 0) return working('Rolling', `Waiting for ${named(unreached)}.`);
  if (hasMajority) return working('LeaderUnreached', 'The operator reaches no leader.');
  const waiting = waitFor(seen, absent, 'QuorumLost');
  return {
    ...waiting,
    message: `The cluster has no leader. Bring the pods back, or set restoreFrom if their volumes are lost. ${waiting.message}`,
  };
}

/** Reports members that do not work. */
export function memberProblem(seen: Led): Decision | null {
  const replace = 'To replace it, annotate its StatefulSet with env-cli.io/replace=yes.';
  const wrong = seen.cluster.members.find(hasWrongState);
  if (wrong)
    return stalled(
      'StateWrong',
      `Member ${wrong.memberId} has an alarm about its state; see 'env-cli cluster alarms'. ${replace}`,
    );
  const absent = staying(seen.plan).filter(({ id }) => !isReady(seen, id) || listed(seen, id)?.connected !== true);
  if (absent.length === 0) return null;
  const lost = absent.find(({ id }) => isLost(seen, id));
  if (lost) return stalled('MemberLost', `Member ${lost.id} has lost its volume or its node. ${replace}`);
  return seen.plan.rolling ? waitFor(seen, absent, 'Rolling', 'RollStalled') : waitFor(seen, absent, 'MemberNotReady');
}
