import { expect, test } from '@jest/globals';

import { fails, holds, unknown } from './finding.ts';
import { deliveredHash, nextStatus, type Outcome } from './status.ts';

const good = { delivered: holds('Delivered', ''), content: { revision: 5, hash: 'h' } };
const away = { delivered: unknown('ClusterUnreachable', '') };

test.each<[string, string, string, Partial<Outcome>]>([
  ['a delivery', 'Running', 'True False False', {}],
  ['drift', 'Running', 'True False False', { drifted: holds('ChangedInCluster', '') }],
  ['a pending restart', 'Running', 'True False False', { restarted: fails('Restarting', '') }],
  ['a refused backup', 'Running', 'True False False', { backedUp: fails('BackupRefused', '') }],
  ['a halted rollout', 'Failed', 'False False True', { restarted: fails('RolloutHalted', '') }],
  ['a refused declaration', 'Failed', 'False False True', { declared: fails('DeclaredElsewhere', '') }],
  ['a missing environment', 'Pending', 'False True False', { delivered: fails('EnvironmentMissing', '') }],
  ['an unreachable cluster', 'Unknown', 'Unknown True False', away],
])('%s gives the phase %s, and Ready, Reconciling and Stalled are %s', (_why, phase, expected, outcome) => {
  const status = nextStatus({}, { ...good, ...outcome }, 1, 'now');
  expect([
    status.phase,
    status
      .conditions!.slice(0, 3)
      .map((each) => each.status)
      .join(' '),
  ]).toEqual([phase, expected]);
});

test('the same outcome gives the same status at a later time', () => {
  const status = nextStatus({}, good, 1, 'first');
  expect(nextStatus(status, good, 1, 'later')).toStrictEqual(status);
});

test.each<[string, Outcome, number, number, string | null]>([
  ['the same content', good, 1, 5, 'h'],
  ['another revision', good, 1, 6, null],
  ['another generation, which can name another environment', good, 2, 5, null],
  ['a delivery that omitted foreign keys', { ...good, delivered: holds('Foreign', '') }, 1, 5, null],
  ['a failure, after which the cluster can be another one', away, 1, 5, null],
])('a deleted Secret gets its earlier hash only for the same content: %s', (_why, outcome, generation, revision, expected) => {
  const status = nextStatus(nextStatus({}, good, 1, 'first'), outcome, 1, 'later');
  expect(deliveredHash(status, generation, revision)).toBe(expected);
});

test('a failure keeps the delivered revision and the record of the declaration', () => {
  const record = { place: 'p', generation: 1, providers: [], variables: [] };
  const status = nextStatus(nextStatus({}, { ...good, record }, 1, 'first'), away, 2, 'later');
  expect(status).toMatchObject({ revision: 5, lastSyncTime: 'first', declared: record, observedGeneration: 2 });
});
