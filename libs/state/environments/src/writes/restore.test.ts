import type { Revision } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import { bootstrapOf, input, secretInput, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

test.each([
  [8, { kind: 'applied' }],
  [9, { kind: 'refused', refusal: { code: 'restore-unmarks', variable: 'A' } }],
])('only from feature level 9 on, a restore does not make a secret plain: level %i', (featureLevel, result) => {
  const member = new TestMember();
  member.apply(bootstrapOf());
  member.apply({ kind: 'raise-level', featureLevel });
  for (const variable of [input('A', 'old'), secretInput('A', 'new')])
    member.apply(writeOf([{ kind: 'set', environment: 'app', createIfAbsent: true, variables: [variable] }]));
  expect(member.apply(writeOf([{ kind: 'restore', environment: 'app', revision: 1 as Revision }]))).toMatchObject(result);
});
