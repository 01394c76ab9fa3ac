import { expect, test } from '@jest/globals';

import { isFullRun } from '../../../../../../test/support/full-run.ts';
import { locateEdit } from '../../source-edit.ts';
import { runRequestSeeds } from '../seeds.ts';
import { requestMutants } from './mutants.ts';
import { faultsOfRequests } from './protected-faults.ts';

/** This many seeds also reach the rare situations. */
const rareSeedsMin = 40;
const seedCount = isFullRun ? rareSeedsMin : 1;

const frequent = [
  'request applied',
  'schedule applied',
  'request closed',
  'request failed: condition-failed',
  'run of a closed request',
  'refused write',
  'refused import',
  'exempt write',
  'emergency',
  'temporary value ended',
  'temporary value replaced',
  'second temporary value',
];
const rare = [
  ...faultsOfRequests.map((kind) => `fault ${kind}`),
  ...['author-denied', 'expired', 'late', 'moved', 'no-space', 'protections-changed'].map((code) => `request failed: ${code}`),
  'approved schedule applied',
  'approval withdrawn',
  'cause of an outdated request undone',
  'request dropped by a restore',
  'change from a source',
  'revocation',
  'moved protection',
  'revert dropped by a former home',
  'revert postponed',
  'move: done',
  'move with abandon: done',
  'force: done',
];

test('simulated federations with protections break no rule, and reach the expected situations', async () => {
  const { failed, counts } = await runRequestSeeds(1, (runs) => runs < seedCount);
  expect(failed).toBeNull();
  expect([...frequent, ...(seedCount >= rareSeedsMin ? rare : [])].filter((situation) => !(situation in counts))).toEqual([]);
}, 900_000);

test('every planted bug of protections, requests and temporary values has exactly one place in the sources', () => {
  for (const edit of requestMutants.flatMap(({ edits }) => edits)) expect(() => locateEdit(edit)).not.toThrow();
});
