import { expect, test } from '@jest/globals';

import { compareLinkedRow } from './linked-comparison.ts';

const secret = { secret: true, valueHash: 'ab' };

test.each([
  ['a parent misses no variable', undefined, secret, { isMissing: false }],
  ['a child can miss a variable', undefined, undefined, { isMissing: true }],
  ['an inherited secret is not reused', secret, { ...secret, origin: 'base' }, { reusesSecret: false }],
  ['the result of a template is not reused', secret, { ...secret, template: {} }, { reusesSecret: false }],
  ['an override with the secret of its parent is reused', secret, secret, { reusesSecret: true }],
])('%s', (_rule, inBase, inChild, expected) => {
  const columns = [
    { name: 'base', parents: [], variable: inBase },
    { name: 'dev', parents: ['base'], variable: inChild },
  ];
  expect(compareLinkedRow(columns)).toMatchObject(expected);
});
