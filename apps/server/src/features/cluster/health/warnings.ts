import type { X509Certificate } from 'node:crypto';

import { formatTime, shellWord } from '@env-cli/support';

import type { KeyringStatus } from '../../../calls/secrets/keyring.ts';
import type { ScheduleState } from '../backup/schedule-state.ts';

/** Never an alarm: an alarm stops the rolling restart that installs the repair. */
interface Warning {
  readonly kind:
    | 'ca-not-retired'
    | `master-key-${'old' | 'not-saved'}`
    | 'history-ahead'
    | `backups-${'earlier-key' | 'hidden' | 'local'}`
    | `certificate-${'ends' | 'ended'}`
    | `backup-${'overdue' | 'failed' | 'conflict' | 'in-future' | 'not-deleted' | 'lost' | 'before-raise'}`;
  readonly description: string;
  readonly command: string;
}

export interface CertificateEnd {
  readonly use: keyof typeof certificateUses;
  readonly endMs: number;
}

export const certificateNoticeMs = 30 * 86_400_000;
/** As in the alert EnvCliBackupOld. */
const overdueIntervals = 2;
/** A list of backups that takes this many milliseconds is reported. */
export const silentPlaceMs = 4_000;
/** The time that a new leader gets for its first backup. */
const firstBackupMsMax = 3_600_000;

/** A smaller lead of the history ends before an operator could react. */
const historyLeadMsMax = 600_000;

const storeNow = 'env-cli backup --now';

const certificateUses = {
  member: ['The member certificate', 'env-cli cluster renew FOLDER'],
  ca: ['A trusted CA', 'env-cli cluster renew FOLDER --new-ca'],
  'client-ca': ['A CA of clients', 'env-cli cluster apply FOLDER'],
  region: ['The region certificate', 'env-cli cluster renew FOLDER'],
  'region-ca': ['A CA of the regions', 'env-cli certs region --help'],
} as const;

/** The plan names the users that would lose their access. */
const retireOldCa = 'env-cli cluster renew FOLDER --retire-old-ca --dry-run';

/** The names of the CAs that env-cli has created. A file with the CAs of an organization can have several for good reasons. */
export function ownAuthorityNames(authorities: readonly Pick<X509Certificate, 'subject'>[]): string[] {
  return [...new Set(authorities.flatMap(({ subject }) => /^CN=(env-cli authority \w+)$/.exec(subject)?.[1] ?? []))].toSorted();
}

export function authorityWarnings(names: readonly string[]): Warning[] {
  if (names.length < 2) return [];
  const description =
    `The old CA is still trusted beside the new one (${names.join(', ')}). ` +
    'Retire it only when all clients have the new certs/ca.pem and certificates of the new CA: the others lose their access. Also replace each ENV_CLI_CONNECTION first.';
  return [{ kind: 'ca-not-retired', description, command: retireOldCa }];
}

/** The keys after the one in use belong to a rotation that has not happened yet. */
export function masterKeyWarnings(status: Pick<KeyringStatus, 'masterKey' | 'masterKeysHere'>, keepsOldKeys: boolean): Warning[] {
  // The Secret of a Store and the file of a standalone member keep earlier keys on purpose, because a restore needs them.
  if (keepsOldKeys) return [];
  const { masterKey, masterKeysHere } = status;
  const at = masterKeysHere.indexOf(masterKey);
  // With a key service, the file can have the key for a move back, which a member cannot tell from an old one.
  if (at <= 0) return [];
  const description =
    `The key file still has the old master key ${masterKeysHere.slice(0, at).join(', ')}. ` +
    'If you remove it by hand, keep a copy: earlier backups need it.';
  return [{ kind: 'master-key-old', description, command: 'env-cli cluster rotate-master-key FOLDER' }];
}

/** A standalone member has one disk. `saveKey` is the command that prints a key without a copy. */
export function singleDiskWarnings(saveKey: string | null, areBackupsLocal: boolean): Warning[] {
  const warnings: Warning[] = [];
  if (saveKey !== null) {
    const description =
      'The master key exists only on the server, and no backup can be restored without it. Print it there, and keep it elsewhere.';
    warnings.push({ kind: 'master-key-not-saved', description, command: saveKey });
  }
  if (areBackupsLocal) {
    const description =
      'The backups are only on the server. Restart it with --backup-url for a bucket, or copy their folder elsewhere regularly and restart it with --backups-copied (docs/guide/one-server.md).';
    warnings.push({ kind: 'backups-local', description, command: 'env-cli doctor' });
  }
  return warnings;
}

/** `hasNextCa`: a replacement of the CA has begun, so that `--new-ca` would change nothing. */
export function certificateWarnings({ use, endMs }: CertificateEnd, nowMs: number, hasNextCa = false): Warning[] {
  if (endMs - nowMs > certificateNoticeMs) return [];
  const [name, renewal] = certificateUses[use];
  const command = use === 'ca' && hasNextCa ? retireOldCa : renewal;
  const verb = endMs < nowMs ? 'ended' : 'ends';
  const step = use === 'client-ca' ? ' Replace its file.' : '';
  return [{ kind: `certificate-${verb}`, description: `${name} ${verb} on ${timeOf(endMs).slice(0, 10)}.${step}`, command }];
}

export function backupWarnings(schedule: ScheduleState, nowMs: number): Warning[] {
  if (schedule.leadingSinceMs === null) return [];
  const { destination, hasEarlierKey, hidden } = schedule;
  const warnings = scheduleWarnings(schedule, nowMs);
  if (schedule.hasLostBackups === true) {
    const description = `${destination} has lost the last backup. Check that its disk is mounted, and that no program deletes files there.`;
    warnings.push({ kind: 'backup-lost', description, command: storeNow });
  }
  if (hasEarlierKey === true) {
    const description = `The newest backup in ${destination} is from before the last change of the master key.`;
    warnings.push({ kind: 'backups-earlier-key', description, command: storeNow });
  }
  if (hidden?.expires === false) {
    const unknown = hidden.problem && ` The leader cannot read the rules: ${hidden.problem}.`;
    const description = `${destination} keeps deleted backups behind delete markers. The bucket needs a lifecycle rule with NoncurrentVersionExpiration.${unknown}`;
    warnings.push({ kind: 'backups-hidden', description, command: `env-cli backup list --hidden ${shellWord(destination)}` });
  }
  return warnings;
}

function scheduleWarnings(schedule: ScheduleState, nowMs: number): Warning[] {
  const { destination, intervalMs, newestMs, problem, leadingSinceMs, futureName, newerBackup } = schedule;
  const { retentionProblem = '', silentMs = 0 } = schedule;
  if (leadingSinceMs === null) return [];
  if (newerBackup !== undefined) {
    const description =
      `${newerBackup} has a newer state than this cluster, so mirrors and backups wait. This cluster runs on an old copy of its data, ` +
      'or a restore has replaced it. Stop it, and use the restored cluster or restore that backup. ' +
      "To keep this state instead, with its old secrets and rights, run 'env-cli backup --now --overrule'.";
    return [{ kind: 'backup-conflict', description, command: 'env-cli cluster alarms' }];
  }
  const isShared = destination.includes('://');
  const overdueMs = overdueIntervals * intervalMs;
  // The directory of a new leader lacks the backups of the earlier leader.
  const isAgeKnown = (isShared && Boolean(newestMs)) || nowMs - leadingSinceMs > Math.min(overdueMs, firstBackupMsMax);
  const isOverdue = isAgeKnown && newestMs !== null && nowMs - newestMs > overdueMs;
  // A listing that fails says nothing about the age. One that never ends is a schedule that hangs.
  const isStuck = isAgeKnown && newestMs === null && problem === '';
  const command = isShared ? `env-cli backup list ${shellWord(destination)}` : 'env-cli backup FILE';
  if (isOverdue || isStuck) {
    const newest = newestMs ? `the newest is from ${timeOf(newestMs)}` : 'none is known';
    const description = `The backup to ${destination} is overdue: ${newest}.${problem && ` The last attempt failed: ${causeOf(schedule.shortProblem ?? problem)}`}`;
    return [{ kind: 'backup-overdue', description, command: storeNow }];
  }
  const warn = (kind: Warning['kind'], description: string): Warning[] => [{ kind, description, command }];
  if (problem !== '')
    return [
      {
        kind: 'backup-failed',
        description: `The last backup to ${destination} failed: ${causeOf(schedule.shortProblem ?? problem)}`,
        command: storeNow,
      },
    ];
  if (silentMs >= silentPlaceMs) {
    const description = `${destination} has not responded for ${Math.floor(silentMs / 1_000)} seconds, so its backups are unknown.`;
    return [{ kind: 'backup-failed', description, command: storeNow }];
  }
  if (futureName !== undefined)
    return warn(
      'backup-in-future',
      `The backup ${futureName} in ${destination} has a time in the future. Check the clocks, or move it away.`,
    );
  return retentionProblem === ''
    ? []
    : warn('backup-not-deleted', `Expired backups remain in ${destination}: ${causeOf(retentionProblem)}`);
}

/** `problem` is that of the automatic raise, or empty. */
export function raiseWarnings(problem: string): Warning[] {
  if (problem === '') return [];
  return [
    { kind: 'backup-before-raise', description: `The upgrade is not complete: ${problem}.`, command: 'env-cli cluster level' },
  ];
}

function causeOf(problem: string): string {
  return `${problem.replace(/\.$/, '')}.`;
}

function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')}Z`;
}

/** `historyMs` is the time of the replicated state, which never goes back. */
export function historyWarnings(historyMs: number, nowMs: number): Warning[] {
  if (historyMs - nowMs <= historyLeadMsMax) return [];
  const description = `New changes are dated ${formatTime(new Date(historyMs))} until that time, because the clock of a leader was ahead, or this one is behind.`;
  return [{ kind: 'history-ahead', description, command: 'env-cli cluster level' }];
}
