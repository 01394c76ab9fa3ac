import { expect, test } from '@jest/globals';

import { wordingOf } from '../../apps/console/src/api/refusal-wording.ts';

test.each([
  ['INVALID_FIELD', 'names[0]: must be lower case', 'Name: must be lower case'],
  ['INVALID_FIELD', 'edits[0].grant.subject: is empty', 'Subject: is empty'],
  ['INVALID_FIELD', 'operations[0].labels["a.b"]: is too long', 'Labels: is too long'],
  ['TOO_LARGE', 'the size of operations[1].variables[2].value exceeds 5', 'the size of value exceeds 5'],
  ['OTHER', 'this member has no master key. Set --master-key-file as on the others', 'this member has no master key.'],
  ['OTHER', 'it is away. Use the consistency eventual (--consistency eventual)', 'it is away. Use the consistency eventual'],
  ['SCHEMA_VIOLATION', 'HOSTS must match a[0]', 'HOSTS must match a[0]'],
] as const)('the console shows the refusal %s "%s" without a path or an option', (reason, sent, shown) => {
  const field = reason === 'INVALID_FIELD' ? sent.split(': ')[0] : undefined;
  expect(wordingOf(reason, sent, field).message).toBe(shown);
});
