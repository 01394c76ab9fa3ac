import type { PodFacts, PodRole } from '@env-cli/operating';

import type { Kube } from '../../kube/kube.ts';
import type { KubeObject } from '../../kube/resource.ts';
import { containerName } from '../manifests/pod.ts';
import { annotations, labels } from '../names.ts';
import { type Conditioned, conditionOf, holds, type Pod, pods } from '../resources.ts';

const lineCharactersMax = 500;

export function podFacts(id: number, pod: Pod, node: Conditioned | null, nowMs: number = Date.now()): PodFacts {
  const { metadata } = pod;
  const terminating = metadata.deletionTimestamp !== undefined;
  const ready = holds(pod, 'Ready') && !terminating;
  const exit = ready ? null : exitOf(pod);
  const unscheduled = conditionOf(pod, 'PodScheduled')?.status === 'False';
  const isNodeLost = node !== null && !holds(node, 'Ready');
  // The time of a deletion is the end of its grace period. A pod that outlasts it has no kubelet.
  const isAbandoned = isNodeLost || Date.parse(metadata.deletionTimestamp ?? '') < nowMs;
  // Without these times, a pod that has failed for long would count as lost at its deletion, or at a short outage of its node.
  const strandedAt = isNodeLost ? conditionOf(node, 'Ready')?.lastTransitionTime : metadata.deletionTimestamp;
  const changed = (holds(pod, 'Ready') ? metadata.deletionTimestamp : undefined) ?? conditionOf(pod, 'Ready')?.lastTransitionTime;
  return {
    id,
    role: metadata.labels?.[labels.role] as PodRole,
    revision: metadata.annotations?.[annotations.revision] ?? '',
    region: node?.metadata.labels?.[labels.region] ?? '',
    zone: node?.metadata.labels?.[labels.zone] ?? '',
    running: containerOf(pod)?.state?.running !== undefined && !(terminating && isAbandoned),
    ready,
    terminating,
    // The deletion of a pod on a lost node never ends.
    stranded: !ready && (terminating || unscheduled || isNodeLost),
    sinceMs: Math.max(Date.parse(changed ?? metadata.creationTimestamp), strandedAt ? Date.parse(strandedAt) : 0),
    failure: exit && failureOf(exit.line),
    problem: ready ? '' : problemOf(pod),
  };
}

/** Why a Job failed. */
export async function jobProblem(kube: Kube, job: KubeObject): Promise<string> {
  const pod = await newestPod(kube, job);
  return pod ? problemOf(pod) : `See the events of the Job ${job.metadata.name}.`;
}

/** Why an unfinished Job does not run, such as the message of the scheduler. Empty if it runs. */
export async function jobObstacle(kube: Kube, job: KubeObject): Promise<string> {
  const pod = await newestPod(kube, job);
  if (!pod) return `The Job ${job.metadata.name} has no pod; see its events.`;
  return containerOf(pod)?.state?.running || containerOf(pod)?.state?.terminated?.exitCode === 0 ? '' : problemOf(pod);
}

async function newestPod(kube: Kube, { metadata: { namespace, name } }: KubeObject): Promise<Pod | undefined> {
  const found = await kube.list(pods, { namespace, labelSelector: `job-name=${name}` });
  return found.toSorted((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp)).at(-1);
}

function failureOf(line: string): string {
  // A member whose disk fills while it runs ends with a line of its log, in JSON or as text.
  const isDiskFull = /\bcode(?:":"|=)disk-full\b/.test(line);
  return /^env-cli-server: \[([a-z-]+)\]/.exec(line)?.[1] ?? (isDiskFull ? 'disk-full' : '');
}

function problemOf(pod: Pod): string {
  const name = `Pod ${pod.metadata.name}`;
  if (pod.metadata.deletionTimestamp !== undefined) return `${name} is terminating.`;
  const exit = exitOf(pod);
  if (exit) return `${name} ended with code ${exit.code}: ${exit.line}`;
  const scheduled = conditionOf(pod, 'PodScheduled');
  if (scheduled?.status === 'False')
    return `${name} has no node: ${scheduled.message?.slice(0, lineCharactersMax) ?? 'see its events.'}`;
  const waiting = containerOf(pod)?.state?.waiting?.reason;
  return waiting ? `${name} waits: ${waiting}.` : `${name} is not ready.`;
}

function exitOf(pod: Pod): { readonly code: number; readonly line: string } | null {
  const container = containerOf(pod);
  const startedAt = container?.state?.running?.startedAt ?? '';
  // Kubernetes keeps the last failure forever. It means nothing if the next process has been ready.
  if (Date.parse(conditionOf(pod, 'Ready')?.lastTransitionTime ?? '') > Date.parse(startedAt)) return null;
  const { exitCode = 0, reason = '', message = '' } = container?.state?.terminated ?? container?.lastState?.terminated ?? {};
  if (exitCode === 0) return null;
  const lines = message.trim().split('\n');
  const line = lines.findLast((one) => one.startsWith('env-cli')) ?? lines.at(-1);
  return { code: exitCode, line: reason === 'OOMKilled' || !line ? reason : line.slice(0, lineCharactersMax) };
}

function containerOf({ status }: Pod) {
  return status?.containerStatuses?.find(({ name }) => name === containerName);
}
