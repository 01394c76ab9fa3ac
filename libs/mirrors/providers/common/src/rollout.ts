import { TargetError } from '@env-cli/outbox';

/** The content of an environment, as a workload has received it. */
export interface DeliveredContent {
  readonly revision: number;
  /** The keyed hash in the stamp of the content. Workloads restart only if it changes. */
  readonly hash: string;
}

/** A program that reads an environment when it starts: a service, a function or a Deployment. */
export interface Workload {
  /** The name for people, such as `deployment/web`. */
  readonly name: string;
  /** The content that its instances run, or start with during a rollout. Null: unknown, because the mirror has not seen the workload before. */
  readonly content: DeliveredContent | null;
  /**
   * - `healthy`: all instances are up to date and available.
   * - `progressing`: they are not yet.
   * - `failed`: the platform or the mirror no longer expects that they will be.
   */
  readonly state: 'healthy' | 'progressing' | 'failed';
  /** Whether the mirror caused this state by a restart. Otherwise another program changed the workload, and its state says nothing about the content. */
  readonly isRestarting: boolean;
  /** How far a rollout is, such as `1 of 3 pods are ready`. */
  readonly progress: string;
  /** What keeps users from the content although the workload is healthy with it. */
  readonly warning?: string;
}

/** The next step of a rollout. */
export type RolloutStep<W extends Workload> =
  /** All workloads run the content. */
  | { readonly kind: 'complete' }
  /** These workloads are new to the mirror. Remember that they run the content, without a restart. */
  | { readonly kind: 'record'; readonly workloads: readonly W[] }
  | { readonly kind: 'restart'; readonly workload: W }
  | { readonly kind: 'wait'; readonly workload: W }
  /** This workload does not become healthy with the content. No other workload receives it. */
  | { readonly kind: 'failed'; readonly workload: W };

/**
 * Decides how a rollout continues: one workload at a time, and no further one after a failure. It depends only on the target, so that a new
 * leader continues where the previous one stopped. `busy` is a workload that the mirror restarted for another environment.
 */
export function nextRolloutStep<W extends Workload>(
  content: DeliveredContent,
  workloads: readonly W[],
  busy: W | null,
): RolloutStep<W> {
  const current = workloads.filter((workload) => workload.content?.hash === content.hash);
  const restarting = current.filter(({ isRestarting }) => isRestarting);
  const failed = restarting.find(({ state }) => state === 'failed');
  if (failed !== undefined) return { kind: 'failed', workload: failed };
  const unknown = workloads.filter((workload) => workload.content === null);
  if (unknown.length > 0) return { kind: 'record', workloads: unknown };
  const progressing = restarting.find(({ state }) => state === 'progressing') ?? null;
  const outdated = workloads.filter((workload) => !current.includes(workload));
  if (progressing !== null) return { kind: 'wait', workload: progressing };
  if (outdated.length === 0) return { kind: 'complete' };
  if (busy !== null) return { kind: 'wait', workload: busy };
  // A workload that is unhealthy already says nothing about the new content, so it is never the first.
  const [next] = outdated.toSorted(
    (a, b) => Number(a.state !== 'healthy') - Number(b.state !== 'healthy') || (a.name < b.name ? -1 : 1),
  );
  return { kind: 'restart', workload: next! };
}

/** Which revision each workload runs, for the status of a mirror. */
export function describeWorkloads(workloads: readonly Workload[]): string {
  return workloads
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, content, state, progress, warning = '' }) => {
      const runs = content === null ? 'is new' : `${state === 'healthy' ? 'runs' : 'starts with'} revision ${content.revision}`;
      const details = state === 'healthy' ? warning : progress;
      return `${name} ${runs}${details === '' ? '' : ` (${details})`}`;
    })
    .join(', ');
}

/** The rollout is not complete. The mirror worker looks again after `afterMs`. */
export function rolloutInProgress(workloads: readonly Workload[], afterMs: number): TargetError {
  return new TargetError('in-progress', `the workloads restart one after the other: ${describeWorkloads(workloads)}`, afterMs);
}
