import { hashOf } from './content.ts';
import { fails, type Finding, holds, listed } from './finding.ts';
import { formatRecord, type RestartRecord } from './restart-record.ts';
import type { RolloutState } from './workload.ts';

/** A workload that asks for restarts. */
export interface Workload {
  /** For example `Deployment/api`. */
  readonly id: string;
  readonly secrets: readonly string[];
  readonly state: RolloutState;
  readonly record: RestartRecord;
  /** Changes within this time cause one restart. */
  readonly delayMs: number;
  /** The shortest time between two restarts. */
  readonly intervalMs: number;
}

/** One namespace. */
export interface RestartScene {
  readonly workloads: readonly Workload[];
  /** The delivered Secrets by name. `paused` is the setting of their Store. */
  readonly secrets: ReadonlyMap<string, { readonly hash: string; readonly paused: boolean }>;
  readonly nowMs: number;
}

export interface RestartStep {
  readonly id: string;
  readonly record: RestartRecord;
  /** The new annotation of the pod template. Null if the step only records. */
  readonly stamp: string | null;
}

const restartsAtOnceMax = 5;
/** The default progress deadline of a Deployment. Other kinds have none. */
const rolloutMsMax = 600_000;

/** The Secrets whose content differs from the recorded one. */
export function outdatedSecrets({ secrets, record }: Workload, scene: RestartScene): string[] {
  return secrets.filter(
    (name) => record.hashes.has(name) && scene.secrets.has(name) && record.hashes.get(name) !== scene.secrets.get(name)!.hash,
  );
}

/** The writes that are due. `outdatedSinceMs` has the time at which each workload was first seen with outdated content. */
export function planRestarts(before: RestartScene, outdatedSinceMs: ReadonlyMap<string, number>): RestartStep[] {
  const workloads = before.workloads.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const scene = { ...before, workloads };
  const steps: RestartStep[] = [];
  for (const [at, workload] of workloads.entries()) {
    const { id, record, state } = workload;
    const delivered = (name: string): string | undefined => scene.secrets.get(name)?.hash;
    if (isDue(workload, scene, outdatedSinceMs.get(id) ?? scene.nowMs)) {
      const hashes = hashesOf(workload, (name) => delivered(name) ?? record.hashes.get(name));
      const next = { hashes, restartedMs: scene.nowMs, tests: testsAfterRestart(workload, scene) };
      steps.push({ id, record: next, stamp: hashOf([...hashes]) });
      workloads[at] = { ...workload, record: next, state: state === 'idle' ? state : 'incomplete' };
    } else {
      const next = { ...record, hashes: hashesOf(workload, (name) => record.hashes.get(name) ?? delivered(name)) };
      if (formatRecord(next) !== formatRecord(record)) steps.push({ id, record: next, stamp: null });
    }
  }
  return steps;
}

/** The condition `Restarted` of the object that delivers a Secret. */
export function restartFinding(secret: string, scene: RestartScene): Finding {
  const waiting = waitingFor(secret, scene);
  const testers = testersOf(secret, scene);
  if (waiting.length === 0) return holds('UpToDate', 'No workload waits for a restart.');
  if (scene.secrets.get(secret)!.paused)
    return fails('RolloutsPaused', 'Workloads wait, because spec.rollouts.paused of the Store is set.');
  if (testers.length === 0 || testers.some((tester) => tester.state === 'complete' || isRolling(tester, scene)))
    return fails('Restarting', `Waiting for a restart: ${idsOf(waiting)}.`);
  return fails(
    'RolloutHalted',
    `${idsOf(testers)} did not become ready with the new content, so other workloads wait. Correct the environment, or remove the label env-cli.io/restart from this workload.`,
  );
}

function isDue(workload: Workload, scene: RestartScene, sinceMs: number): boolean {
  const outdated = outdatedSecrets(workload, scene);
  if (outdated.length === 0) return false;
  if (scene.nowMs < Math.max(sinceMs + workload.delayMs, workload.record.restartedMs + workload.intervalMs)) return false;
  if (scene.workloads.filter((other) => other !== workload && isRolling(other, scene)).length >= restartsAtOnceMax) return false;
  return outdated.every((secret) => {
    if (scene.secrets.get(secret)!.paused) return false;
    const testers = testersOf(secret, scene);
    if (testers.length > 0) return testers.some(({ state }) => state === 'complete');
    // If no workload is healthy, the new content can be their repair.
    return workload.state === 'complete' || waitingFor(secret, scene).every(({ state }) => state !== 'complete');
  });
}

/** An unhealthy workload tests no new content. It keeps its unfinished tests, because their end would release the waiting workloads. */
function testsAfterRestart(workload: Workload, scene: RestartScene): string[] {
  const outdated = outdatedSecrets(workload, scene);
  return workload.state === 'complete' ? outdated : workload.record.tests.filter((secret) => !outdated.includes(secret));
}

function waitingFor(secret: string, scene: RestartScene): Workload[] {
  return scene.workloads.filter(
    (workload) => workload.secrets.includes(secret) && outdatedSecrets(workload, scene).includes(secret),
  );
}

/** The workloads that were healthy until they restarted for the current content of a Secret. */
function testersOf(secret: string, { workloads, secrets }: RestartScene): Workload[] {
  return workloads.filter(
    ({ record }) => record.tests.includes(secret) && record.hashes.get(secret) === secrets.get(secret)?.hash,
  );
}

function isRolling({ state, record }: Workload, { nowMs }: RestartScene): boolean {
  return state === 'incomplete' && nowMs < record.restartedMs + rolloutMsMax;
}

function hashesOf({ secrets }: Workload, hashFor: (secret: string) => string | undefined): Map<string, string> {
  return new Map(
    secrets.map((name) => [name, hashFor(name)]).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
}

function idsOf(workloads: readonly Workload[]): string {
  return listed(workloads.map(({ id }) => id).toSorted());
}
