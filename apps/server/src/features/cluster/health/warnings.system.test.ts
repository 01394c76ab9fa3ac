import { expect, test } from '@jest/globals';

import { backupWarnings, certificateWarnings, masterKeyWarnings } from './warnings.ts';

const dayMs = 86_400_000;
const nowMs = Date.parse('2027-03-10T00:00:00Z');
const ago = (days: number): number => nowMs - days * dayMs;

test.each([
  [30.1, []],
  [30, ['The region certificate ends on 2027-04-09.']],
  [-1, ['The region certificate ended on 2027-03-09.']],
])('a certificate that ends in %d days gives the warnings %j', (days, expected) => {
  expect(certificateWarnings({ use: 'region', endMs: ago(-days) }, nowMs).map(({ description }) => description)).toEqual(
    expected,
  );
});

test.each([
  ['a recent backup', { newestMs: ago(1.9) }, []],
  ['an old backup', {}, ['backup-overdue']],
  ['a backup from a wrong clock', { newestMs: ago(1), futureName: 'later' }, ['backup-in-future']],
  ['a backup with a newer state', { newestMs: ago(1), newerBackup: 'a.backup' }, ['backup-conflict']],
  ['a loss below the level of its alarm', { newestMs: ago(1), hasLostBackups: true }, ['backup-lost']],
  ['a list that does not end', { newestMs: ago(1), silentMs: 4_000 }, ['backup-failed']],
  ['a locked backup', { newestMs: ago(1), retentionProblem: 'locked' }, ['backup-not-deleted']],
  ['no backup', { newestMs: 0 }, ['backup-overdue']],
  ['a listing that never ends', { newestMs: null }, ['backup-overdue']],
  ['a listing that fails', { newestMs: null, problem: 'denied' }, ['backup-failed']],
  ['a failure after a recent backup', { newestMs: ago(1), problem: 'denied' }, ['backup-failed']],
  ['the stale facts of a follower', { leadingSinceMs: null, problem: 'denied' }, []],
  ['an old backup in the directory of a new leader', { leadingSinceMs: nowMs }, []],
  ['an old backup in the bucket of a new leader', { leadingSinceMs: nowMs, destination: 's3://b' }, ['backup-overdue']],
  ['the empty bucket of a new cluster', { leadingSinceMs: nowMs, destination: 's3://b', newestMs: 0 }, []],
])('the warnings of a daily schedule fit %s', (_title, facts, expected) => {
  const schedule = {
    destination: '/backups',
    intervalMs: dayMs,
    newestMs: ago(2.1),
    problem: '',
    leadingSinceMs: ago(0.1),
    ...facts,
  };
  expect(backupWarnings(schedule, nowMs).map(({ kind }) => kind)).toEqual(expected);
});

test('a failed upload names its URL once, and proposes a command with the credentials of the members', () => {
  const schedule = {
    destination: 's3://b',
    intervalMs: dayMs,
    newestMs: nowMs,
    problem: 's3://b: denied',
    shortProblem: 'denied',
    leadingSinceMs: 0,
  };
  expect(backupWarnings(schedule, nowMs)).toMatchObject([
    { description: 'The last backup to s3://b failed: denied.', command: 'env-cli backup --now' },
  ]);
});

test('an old master key causes a warning on a machine, but not in the Secret of a Store', () => {
  const keys = { masterKey: 'new', masterKeysHere: ['old', 'new'] };
  expect(masterKeyWarnings(keys, false)).toMatchObject([{ kind: 'master-key-old' }]);
  expect(masterKeyWarnings(keys, true)).toEqual([]);
});
