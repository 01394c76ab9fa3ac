import { type Finding, met, unmet } from '../conditions.ts';
import { ensure } from '../ensure.ts';
import { backupClaimName, backupCronJob, backupJob, extraBackupJob, keyBackupName } from '../manifests/backup-job.ts';
import { backupVolume, claimSpec } from '../manifests/claim.ts';
import { labels, partName } from '../names.ts';
import { jobObstacle, jobProblem } from '../observing/pod-facts.ts';
import { claims, type Conditioned, conditionOf, cronJobs, holds, jobs } from '../resources.ts';
import type { Turn } from '../turn.ts';
import { durationMs } from '../units.ts';

/** The age of the last backup, in intervals, that counts as a failure. */
const intervalsMax = 2;
const keysTimeoutMs = 3_000;

/** Keeps the CronJob, and starts the first backup when the Store is `ready`. */
export async function keepBackups(turn: Turn, ready: boolean): Promise<Finding | null> {
  const { kube, store, record } = turn;
  const { metadata, spec } = store;
  if (!spec.backup.enabled) {
    const cronJob = await kube.get(cronJobs, partName(metadata, 'backup'));
    if (cronJob?.metadata.labels?.[labels.store] === metadata.name) await kube.delete(cronJobs, cronJob.metadata);
    return null;
  }
  // The claim has no label of the Store, so that it survives a deletion by label.
  const claim = { namespace: metadata.namespace, name: backupClaimName(store) };
  if (!(await kube.get(claims, claim))) {
    if (spec.backup.persistentVolumeClaim)
      return unmet('ClaimMissing', `The claim ${claim.name} does not exist. Create it, or correct backup.persistentVolumeClaim.`);
    await kube.create(claims, { metadata: claim, spec: claimSpec(backupVolume(spec)) });
  }
  const clusterId = record.get('clusterId');
  await ensure(kube, cronJobs, backupCronJob(store, clusterId));
  const proved = lastRestoreProved(turn);
  if (ready && !proved && backupJobs(turn).length === 0) await kube.create(jobs, backupJob(store, clusterId));
  if (ready) await followMasterKey(turn);

  const failed = backupJobs(turn).findLast((job) => endOf(job, 'Failed') > proved);
  if (failed) return unmet('BackupFailed', await jobProblem(kube, failed));
  if (turn.seen.nowMs - Date.parse(proved) <= intervalsMax * durationMs(spec.backup.interval)) return met('RestoreProved');
  const unfinished = backupJobs(turn).find(isUnfinished);
  const obstacle = unfinished ? await jobObstacle(kube, unfinished) : '';
  return proved
    ? unmet('BackupOld', `The last backup is from ${proved}. ${obstacle || 'See the Jobs of this Store.'}`)
    : unmet('NoBackupYet', `The first backup is not complete. ${obstacle}`.trim());
}

/** Starts a Job when the id of the master key differs from the recorded one. */
async function followMasterKey(turn: Turn): Promise<void> {
  const { kube, store, record, leader } = turn;
  // The next turn repeats a failed call. A key command has no id.
  const { masterKey = '' } = (await leader?.cluster.keys({ timeoutMs: keysTimeoutMs }).catch(() => null)) ?? {};
  const recorded = record.get('backupKey');
  if (masterKey === '' || masterKey === recorded) return;
  if (recorded !== '') {
    // A running Job can have the earlier key, and uses the volume.
    if (backupJobs(turn).some(isUnfinished)) return;
    const name = keyBackupName(store, masterKey);
    if (!(await kube.get(jobs, name))) await kube.create(jobs, extraBackupJob(store, record.get('clusterId'), name));
  }
  await record.write({ backupKey: masterKey });
}

function isUnfinished(job: Conditioned): boolean {
  return !holds(job, 'Complete') && !holds(job, 'Failed');
}

/** The end of the last successful Job; empty if there was none. */
export function lastRestoreProved(turn: Turn): string {
  const { status } = turn.store;
  return [status?.lastRestoreProved ?? '', ...backupJobs(turn).map((job) => endOf(job, 'Complete'))].toSorted().at(-1)!;
}

function backupJobs({ objects }: Turn): Conditioned[] {
  return objects.jobs.filter(({ metadata }) => metadata.labels?.[labels.task] === 'backup');
}

function endOf(job: Conditioned, type: 'Complete' | 'Failed'): string {
  return holds(job, type) ? (conditionOf(job, type)?.lastTransitionTime ?? '') : '';
}
