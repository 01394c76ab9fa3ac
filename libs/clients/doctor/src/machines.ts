import { formatDuration, formatSize } from '@env-cli/support';

import type { Facts, MemberStatus } from './facts.ts';
import { type Check, notChecked, problem, unseen, warning } from './finding.ts';
import { reportedBy } from './member-warnings.ts';
import { isReplaceable } from './members.ts';
import { folderCommand, seenHealth, seenStatuses, statusesOf } from './seen-members.ts';

/** Far more than clocks with NTP differ. */
const clockOffsetMsMax = 2_000;
/** A member needs space for a second copy of its state, in a snapshot or a backup, and this much for its log. */
const diskMarginBytes = 256 * 2 ** 20;
/** A disk is low if it is below both limits. */
const diskLow = { share: 0.1, bytes: 5 * 2 ** 30 } as const;
const apply = 'env-cli cluster apply FOLDER';

export function* clocks(facts: Facts): Check {
  const members = yield* seenHealth(facts);
  if (members.length === 0) return undefined;
  const { sentMs, receivedMs } = facts.members.value!;
  // A slow response must not look like a wrong clock.
  const toleranceMs = clockOffsetMsMax + receivedMs - sentMs;
  const timesMs = [...members.map(({ time }) => time.getTime()), ...(members.length % 2 === 0 ? [sentMs] : [])];
  const medianMs = timesMs.toSorted((a, b) => a - b)[(timesMs.length - 1) / 2]!;
  const offsetOf = (ms: number): string =>
    `${formatDuration(Math.abs(ms - medianMs) / 1000)} ${ms > medianMs ? 'ahead of' : 'behind'} the cluster. Turn on NTP`;
  for (const { memberId, time } of members)
    if (Math.abs(time.getTime() - medianMs) > toleranceMs)
      yield problem(
        'clock-differs',
        `Member ${memberId} is ${offsetOf(time.getTime())} there, before any restart.`,
        'env-cli doctor',
      );
  if (Math.abs(sentMs - medianMs) > toleranceMs)
    yield warning('client-clock-differs', `This machine is ${offsetOf(sentMs)}.`, 'env-cli doctor');
  yield* reportedBy(facts, 'history-');
  return `No clock is off by more than about ${formatDuration(toleranceMs / 1000)}.`;
}

export function diskStateOf({ storeBytes, health }: MemberStatus): 'full' | 'low' | null {
  if (!health?.disk) return null;
  const { freeBytes, totalBytes } = health.disk;
  if (freeBytes < storeBytes + diskMarginBytes) return 'full';
  return freeBytes < Math.min(diskLow.share * totalBytes, diskLow.bytes) ? 'low' : null;
}

export function* disks(facts: Facts): Check {
  const members = yield* seenHealth(facts);
  for (const status of statusesOf(facts)) {
    const { memberId, health } = status;
    if (health?.disk === null)
      yield notChecked('disk-unknown', `Member ${memberId} cannot measure its disk.`, 'env-cli cluster status');
    if (!health?.disk) continue;
    const { freeBytes, totalBytes } = health.disk;
    const message = `Member ${memberId} has ${formatSize(freeBytes)} of ${formatSize(totalBytes)} free. Free space outside its data directory, or move it to a larger disk.`;
    const next = isReplaceable(facts, status)
      ? folderCommand(facts, `env-cli cluster replace FOLDER ${memberId} HOST --dry-run`)
      : 'env-cli cluster status';
    if (diskStateOf(status) === 'full') yield problem('disk-full', message, next);
    if (diskStateOf(status) === 'low') yield warning('disk-low', message, next);
  }
  if (members.length === 0) return undefined;
  return `Each member has at least ${formatSize(Math.min(...members.map(({ disk }) => disk?.freeBytes ?? 0)))} free.`;
}

/** A new cluster has not scanned its secrets yet, which is no finding. */
const firstScanMs = 60_000;

export function* keys(facts: Facts): Check {
  const { value, gap } = facts.keys;
  if (gap?.reason === 'NOTHING_SEALED')
    return yield warning(
      'secrets-plain',
      'Secrets are stored without encryption. See "Add keys to an existing cluster" in docs/security/encryption.md.',
      'env-cli cluster keys --help',
    );
  const statuses = yield* seenStatuses(facts);
  for (const { memberId, health } of statuses)
    if (health?.masterKeyProblem)
      yield problem(
        'master-key-missing',
        `Member ${memberId} cannot start again: ${health.masterKeyProblem}. Do not restart it before this is corrected.`,
        folderCommand(facts, apply),
      );
  yield* reportedBy(facts, 'master-key-');
  if (gap) return facts.members.gap ? undefined : yield unseen(gap);
  const { masterKey, masterKeysHere, keyHolders, dataKeys, resealedDataKeyId } = value;
  const isNew = dataKeys.length === 1 && facts.now.getTime() - Number(dataKeys[0]!.createdTime) < firstScanMs;
  if (resealedDataKeyId < dataKeys.length && !isNew)
    yield warning(
      'secrets-resealing',
      'Some secrets can have an earlier data key or none, until the leader has encrypted them again.',
      'env-cli cluster keys',
    );
  if (keyHolders.length > 0) return 'Each member names a key service that holds the master key.';
  if (masterKeysHere.slice(0, -1).includes(masterKey) && masterKeysHere.at(-1) !== masterKey)
    yield warning(
      'master-key-unused',
      'A newer master key is installed, but not in use. If a rotation was interrupted, run its command again.',
      'env-cli cluster keys list',
    );
  return masterKey === ''
    ? 'Each member has a command for the master key.'
    : `Each member has loaded the master key ${masterKey}.`;
}
