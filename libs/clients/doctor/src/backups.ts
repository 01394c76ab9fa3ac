import { formatAge, formatCount } from '@env-cli/support';

import type { Facts } from './facts.ts';
import { type Check, notChecked, warning } from './finding.ts';
import { formatMembers, reportedBy } from './member-warnings.ts';
import { seenHealth, statusesOf } from './seen-members.ts';

const apply = 'env-cli cluster apply FOLDER';
/** A restore raises the revision by this number. */
const restoreRevisions = 2 ** 32;

export function* backups(facts: Facts): Check {
  const voters = (yield* seenHealth(facts)).filter(({ role }) => role !== 'learner');
  const reported = reportedBy(facts, 'backup');
  yield* reported;
  // Each voter can become the leader, and then uses its own options.
  const without = voters.filter((voter) => voter.backups.length === 0);
  const local = voters.filter(
    (voter) =>
      !without.includes(voter) &&
      !voter.backups.some(({ destination }) => destination.includes('://')) &&
      // A standalone member reports this itself.
      !voter.details?.standalone &&
      !voter.details?.backupsCopied,
  );
  if (without.length > 0)
    yield warning('backups-off', `${formatMembers(without)}: No backups are scheduled. Set backup.url.`, apply);
  if (local.length > 0)
    yield warning('backups-local', `${formatMembers(local)}: Backups stay on the machine. Set backup.url.`, apply);
  if (without.length === voters.length || reported.length > 0) return undefined;
  const leader = voters.find(({ role }) => role === 'leader');
  if (leader === undefined)
    return yield notChecked('backup-age-unknown', 'No leader reported the age of the backups.', 'env-cli cluster status');
  const ages: string[] = [];
  const { revision } = statusesOf(facts)[0]!;
  for (const { destination, newestTime, newestRevision, hiddenCount, intervalMs } of leader.backups) {
    const ageMs = leader.time.getTime() - (newestTime?.getTime() ?? 0);
    if (newestTime === null || ageMs > 2 * intervalMs)
      yield notChecked('backup-age-unknown', `The leader has not finished its first backup to ${destination}.`, 'env-cli doctor');
    // A standalone member stores the next one within a minute.
    else if (newestRevision === 0 && revision > 0 && !leader.details?.standalone)
      yield warning(
        'backup-empty',
        `The newest backup in ${destination} is from before the first write.`,
        'env-cli backup --now',
      );
    else {
      const hidden = hiddenCount ? `, ${hiddenCount} behind delete markers` : '';
      ages.push(`${formatAge(newestTime, leader.time)} to ${destination}${revisionsSince(newestRevision, revision)}${hidden}`);
    }
  }
  return ages.join('; ');
}

function revisionsSince(newest: number | undefined, present: number): string {
  if (newest === undefined) return '';
  // The leader reads its revision before its schedules, so a backup that has just ended can be ahead.
  const count = Math.max(0, present - newest);
  return count >= restoreRevisions / 2 ? ', before a restore' : `, ${formatCount(count, 'revision')} since`;
}
