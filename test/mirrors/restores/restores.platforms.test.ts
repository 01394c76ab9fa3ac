import { expect, jest, test } from '@jest/globals';

import { isFullRun } from '../../support/full-run.ts';
import { brokenRuleOf, firstFailure, restores } from '../sequences/seeds.ts';
import { targetKinds } from './target.ts';

jest.setTimeout(1_800_000);

const situations = [
  ...Object.keys(targetKinds).map((name) => `import from ${name}`),
  'import during deliveries',
  'a removal is lost',
  'a removed variable stays away',
];

test('in random sequences, the printed command gives each variable its newest surviving value, its name and its mark', async () => {
  const reached = new Set<string>();
  expect(await firstFailure(1, isFullRun ? 1_000 : 100, reached, restores)).toBeNull();
  expect(situations.filter((situation) => !reached.has(situation))).toEqual([]);
});

test.each([
  [
    'a paused target does not undo a rollback to the value of the backup',
    'mirror files; mirror secrets; set shop/a A off plain; wait 1000; backup; set shop/a A on plain; wait 1000; pause files; set shop/a A off plain; wait 1000; restore',
  ],
  [
    'a value between two others does not replace the newest one',
    'mirror secrets; mirror files; backup; set shop/a A 1 secret; set shop/a B 1 secret; wait 1000; set shop/a B 2 secret; wait 1000; pause files; set shop/a B 3 secret; wait 1000; restore',
  ],
  [
    'a removal outlasts the last object from before the restore',
    'mirror kebab; set shop/a A 1 secret; set shop/a B 1 plain; wait 3000; backup; unset shop/a A; wait 1000; restore; unset shop/a B',
  ],
])('%s', async (_rule, steps) => {
  expect(await brokenRuleOf(steps.split('; '), undefined, restores)).toBeNull();
});
