import { expect, jest, test } from '@jest/globals';

import { locateEdit } from '../../../libs/consensus/simulation/src/source-edit.ts';
import { isFullRun } from '../../support/full-run.ts';
import { plantedBugTests } from './planted-bug-tests.ts';
import { plantedBugs } from './planted-bugs.ts';
import { brokenRuleOf, firstFailure } from './seeds.ts';

jest.setTimeout(1_800_000);

/** This many seeds also reach the rare fates of an object. */
const rareSeedsMin = 1_000;
const seedCount = isFullRun ? rareSeedsMin : 80;
const situations = [
  ...['mark', 'write', 'release', 'delete'].map((step) => `${step} of an older object`),
  ...['move', 'force', 'rejoin', 'copies'].map((request) => `${request}: done`),
  ...['deleted', ...(seedCount >= rareSeedsMin ? ['released', 'abandoned', 'unstamped'] : [])].map((fate) => `checked: ${fate}`),
  'release of an older object without origin',
  'delete of a created object',
  'copy to dropping',
];

test('in random sequences, no object of a store in use is deleted or changed unless its variable was', async () => {
  const reached = new Set<string>();
  expect(await firstFailure(1, seedCount, reached)).toBeNull();
  expect(situations.filter((situation) => !reached.has(situation))).toEqual([]);
});

test.each([
  [
    'an adopted object stays if a forced move loses its variable',
    'object eu pay/a A; set eu pay/a B 1; create eu eu copies; settle; cut; set eu pay/a A old; wait 1000; force us',
  ],
  [
    'an adopted object stays if the home returns without its variable',
    'object both pay/a A; set eu pay/a B 1; create eu both; settle; cut; set eu pay/a A old; wait 1000; force us; settle; move eu',
  ],
  [
    'a new home does not repeat a removal from before the adoption',
    'object both pay/a A; create eu both; create us both; set eu pay/a A x; wait 1000; unset eu pay/a A; settle; cut; set eu pay/a A old; wait 1000; force us',
  ],
  [
    'a restored cluster does not repeat a removal from before the adoption',
    'object eu own/a A; create eu eu; set eu own/a A x; unset eu own/a A; backup eu; settle; set eu own/a A old; settle; restore eu',
  ],
  [
    'an adopted object stays if a local environment gets the name of a dropped copy',
    'object us pay/b A; set eu pay/b A old; create us us; move us; wait 1000; move eu; unplace; settle; compact us; set us pay/b C 1',
  ],
  [
    'a removal after a restore deletes an adopted object',
    'object eu own/a A; set eu own/a A old; create eu eu; settle; backup eu; restore eu; settle; unset eu own/a A',
  ],
  [
    'a removal after a move deletes an adopted object',
    'object both pay/a A; set eu pay/a A old; create eu both; create us both; settle; move us; settle; unset us pay/a A',
  ],
  [
    'a compacted removal deletes an adopted object of a local environment',
    'object eu own/a A; set eu own/a A old; create eu eu; settle; unset eu own/a A; compact eu',
  ],
  [
    'a release right after a write deletes nothing',
    'set eu pay/b A old; create eu both; settle; set eu pay/a A old; wait 2; end eu both release',
  ],
  [
    'a lost value stays through a compaction and a second restore',
    'create eu eu copies; backup eu; set eu own/a B lost13; settle; restore eu; compact eu; backup eu; restore eu',
  ],
  [
    'a value stays disabled if a restored region gets it back from a copy',
    'set us pay/a B old; create eu eu copies,narrow,leave; wait 250; restore eu; disable eu pay/a B; create eu eu',
  ],
])('%s', async (_rule, steps) => {
  expect(await brokenRuleOf(steps.split('; '))).toBeNull();
});

test('every planted bug of mirrors has exactly one place in the sources', () => {
  for (const { edit } of plantedBugs) expect(() => locateEdit(edit)).not.toThrow();
});

plantedBugTests(plantedBugs.slice(0, 1));
