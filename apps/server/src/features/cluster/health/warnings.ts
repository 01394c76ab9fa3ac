import type { ScheduleState } from '../backup/scheduled-backups.ts';

/** Never an alarm: an alarm stops the rolling restart that installs the repair. */
interface Warning {
  readonly kind: `certificate-${'ends' | 'ended'}` | `backup-${'overdue' | 'failed' | 'conflict' | 'in-future' | 'not-deleted'}`;
  readonly description: string;
  readonly command: string;
}

export interface CertificateEnd {
  readonly use: keyof typeof certificateUses;
  readonly endMs: number;
}

const certificateNoticeMs = 30 * 86_400_000;
/** As in the alert EnvCliBackupOld. */
const overdueIntervals = 2;
/** The time that a new leader gets for its first backup. */
const firstBackupMsMax = 3_600_000;

const certificateUses = {
  member: ['The member certificate', 'env-cli cluster renew FOLDER'],
  ca: ['A trusted CA', 'env-cli cluster renew FOLDER --new-ca'],
  'client-ca': ['A CA of clients', 'env-cli cluster apply FOLDER'],
  region: ['The region certificate', 'env-cli cluster renew FOLDER'],
  'region-ca': ['A CA of the regions', 'env-cli certs region --help'],
} as const;

export function certificateWarnings({ use, endMs }: CertificateEnd, nowMs: number): Warning[] {
  if (endMs - nowMs > certificateNoticeMs) return [];
  const [name, command] = certificateUses[use];
  const verb = endMs < nowMs ? 'ended' : 'ends';
  const step = use === 'client-ca' ? ' Replace its file.' : '';
  return [{ kind: `certificate-${verb}`, description: `${name} ${verb} on ${timeOf(endMs).slice(0, 10)}.${step}`, command }];
}

export function backupWarnings(schedule: ScheduleState, nowMs: number): Warning[] {
  const { destination, intervalMs, newestMs, problem, leadingSinceMs, futureName, hasRival, retentionProblem = '' } = schedule;
  if (leadingSinceMs === null) return [];
  const isShared = destination.includes('://');
  const overdueMs = overdueIntervals * intervalMs;
  // The directory of a new leader lacks the backups of the earlier leader.
  const isAgeKnown = (isShared && Boolean(newestMs)) || nowMs - leadingSinceMs > Math.min(overdueMs, firstBackupMsMax);
  const isOverdue = isAgeKnown && newestMs !== null && nowMs - newestMs > overdueMs;
  // A listing that fails says nothing about the age. One that never ends is a schedule that hangs.
  const isStuck = isAgeKnown && newestMs === null && problem === '';
  const command = isShared ? 'env-cli backup list FOLDER' : 'env-cli backup FILE';
  const causeOf = (text: string): string => `${text.replace(`${destination}: `, '').replace(/\.$/, '')}.`;
  if (isOverdue || isStuck) {
    const newest = newestMs ? `the newest is from ${timeOf(newestMs)}` : 'none is known';
    const description = `The backup to ${destination} is overdue: ${newest}.${problem && ` The last attempt failed: ${causeOf(problem)}`}`;
    return [{ kind: 'backup-overdue', description, command }];
  }
  const warn = (kind: Warning['kind'], description: string): Warning[] => [{ kind, description, command }];
  if (problem !== '') return warn('backup-failed', `The last backup to ${destination} failed: ${causeOf(problem)}`);
  if (hasRival === true)
    return warn(
      'backup-conflict',
      `This cluster and a restored copy of it both write to ${destination}. Stop one, and move its backups away.`,
    );
  if (futureName !== undefined)
    return warn(
      'backup-in-future',
      `The backup ${futureName} in ${destination} has a time in the future. Check the clocks, or move it away.`,
    );
  return retentionProblem === ''
    ? []
    : warn('backup-not-deleted', `Expired backups remain in ${destination}: ${causeOf(retentionProblem)}`);
}

function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')}Z`;
}
