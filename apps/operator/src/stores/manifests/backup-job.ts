import type { Manifest } from '../../kube/kube.ts';
import type { ObjectName } from '../../kube/resource.ts';
import { labels, metadataOf, partName, ports, serviceHost } from '../names.ts';
import type { Store } from '../store-access.ts';
import { claimVolume, jobPod } from './job.ts';
import { revisionOf } from './member-set.ts';
import { clientMount, clientVariables, secretVolume } from './pod.ts';

const backupsMount = '/backups';
/** A Job that hangs prevents all later ones. */
const jobMinutesMax = 240;
const retriesMax = 2;
const extraJobKeepSeconds = 86_400;

const prune = 'ls "$STORE".*."$ENV_CLI_SERVER_CLUSTER_ID".backup 2>/dev/null | head -n "-$KEEP_COUNT" | xargs -r rm -f';

// A file gets its final name only after a restore, which checks all checksums and the hashes of all tables.
// The name contains the cluster id, so that a new, empty cluster never deletes the backups of an earlier one.
const script = [
  'cd "$BACKUPS"',
  `find . -maxdepth 1 -type f -name "*$STORE.*.unproved*" -mmin +${jobMinutesMax} -delete`,
  // A lower keepCount must free space on a full volume.
  prune,
  'name="$STORE.$(date -u +%Y%m%dT%H%M%SZ).$ENV_CLI_SERVER_CLUSTER_ID"',
  'env-cli backup "$name.unproved"',
  `trap 'rm -f "$name.unproved"' EXIT`,
  'env-cli-server restore --from "$name.unproved" --data-dir "$SCRATCH/proof" --access keep >/dev/null',
  'mv "$name.unproved" "$name.backup"',
  'sync .',
  prune,
  'echo "Created $name.backup and restored it as a test. The volume contains:"',
  'ls "$STORE".*.backup',
];

export function backupClaimName({ metadata, spec }: Store): string {
  return spec.backup.persistentVolumeClaim || partName(metadata, 'backups').name;
}

/** The first backup, which does not wait for the schedule. */
export function backupJob(store: Store, clusterId: string): Manifest {
  const { metadata, spec } = store;
  const template = jobPod(store, {
    script,
    copiesState: true,
    variables: {
      ...clientVariables(`${serviceHost(partName(metadata, 'api'))}:${ports.api}`),
      ENV_CLI_SERVER_CLUSTER_ID: clusterId,
      BACKUPS: backupsMount,
      KEEP_COUNT: String(spec.backup.keepCount),
    },
    volumes: [claimVolume('backups', backupClaimName(store)), secretVolume('client', partName(metadata, 'backup').name)],
    volumeMounts: [
      { name: 'backups', mountPath: backupsMount },
      { name: 'client', mountPath: clientMount, readOnly: true },
    ],
  });
  return {
    metadata: metadataOf(metadata, partName(metadata, 'backup-first'), { [labels.task]: 'backup' }),
    spec: { template, backoffLimit: retriesMax, activeDeadlineSeconds: jobMinutesMax * 60 },
  };
}

/** A backup for one occasion. Kubernetes deletes its Job after a day. */
export function extraBackupJob(store: Store, clusterId: string, name: ObjectName): Manifest {
  const { metadata, spec } = backupJob(store, clusterId);
  return {
    metadata: { ...metadata, ...name },
    spec: { ...(spec as object), ttlSecondsAfterFinished: extraJobKeepSeconds },
  };
}

/** The backup that precedes a restart of all members. A corrected spec gets a new one. */
export function outageBackupName({ metadata, spec }: Store): ObjectName {
  return partName(metadata, `pre-${revisionOf(spec).slice(0, 8)}`);
}

/** The backup that follows a change of the master key. */
export function keyBackupName({ metadata }: Store, masterKey: string): ObjectName {
  return partName(metadata, `key-${masterKey.slice(0, 8)}`);
}

export function backupCronJob(store: Store, clusterId: string): Manifest {
  const job = backupJob(store, clusterId);
  return {
    metadata: metadataOf(store.metadata, partName(store.metadata, 'backup')),
    spec: {
      schedule: scheduleOf(store.spec.backup.interval),
      timeZone: 'Etc/UTC',
      concurrencyPolicy: 'Forbid',
      successfulJobsHistoryLimit: 1,
      jobTemplate: { ...job, metadata: { labels: job.metadata['labels'] } },
    },
  };
}

/** The CRD allows only intervals that divide an hour or a day. */
function scheduleOf(interval: string): string {
  if (interval === '1d' || interval === '24h') return '0 0 * * *';
  const count = interval.slice(0, -1);
  return interval.endsWith('m') ? `*/${count} * * * *` : `0 */${count} * * *`;
}
