import { expect, test } from '@jest/globals';

import { wordingOf } from '../../../apps/console/src/api/refusal-wording.ts';
import { learnTargetLabels, withAdoptionLabels } from '../../../apps/console/src/base/option-labels.ts';

learnTargetLabels([
  { name: 'secrets_from', label: 'Secrets from' },
  { name: 'plain_as', label: 'Plain as' },
]);

test.each([
  ['INVALID_FIELD', 'names[0]: must be lower case', 'Name: must be lower case'],
  ['INVALID_FIELD', 'edits[0].grant.subject: is empty', 'Subject: is empty'],
  ['INVALID_FIELD', 'operations[0].labels["a.b"]: is too long', 'Labels: is too long'],
  ['TOO_LARGE', 'the size of operations[1].variables[2].value exceeds 5', 'the size of value exceeds 5'],
  ['INVALID_FIELD', 'mirror.variables: must be all. Use --secrets-from', 'Variables: must be all. Use the option "Secrets from"'],
  ['INVALID_FIELD', 'mirror.drift: needs --option plain_as=variable', 'Drift: needs the option "Plain as" variable'],
  ['OTHER', 'it has no TLS. Use --self-approval', 'it has no TLS. Use the option “Any writer can approve, also the author”'],
  ['OTHER', 'add you to --authors of `env-cli protect`', 'add you to “Authors” of the protection'],
  ['OTHER', 'first protect the new name: `env-cli protect b --approvals 2`', 'first protect the new name.'],
  ['OTHER', 'it is away. Use the consistency eventual (--consistency eventual)', 'it is away. Use the consistency eventual'],
  ['SCHEMA_VIOLATION', 'HOSTS must match a[0]', 'HOSTS must match a[0]'],
] as const)('the console shows the refusal %s "%s" without a path or an option', (reason, sent, shown) => {
  const [field = '', description = ''] = sent.split(': ');
  expect(wordingOf(reason, sent, reason === 'INVALID_FIELD' ? { field, description } : undefined).message).toBe(shown);
});

test('the console keeps a next step for which it has no control', () => {
  const sent = 'this member has no master key. Set --master-key-file as on the others';
  expect(wordingOf('OTHER', sent).message).toBe(sent);
});

test.each([
  ['in any words, --overwrite helps', 'in any words, the option “Overwrite in the cluster” helps'],
  ["use 'env-cli edit 'a+b' --format yaml --request', or --exclude", 'use a change request, or the field “Leave out”'],
  ["the store's tags need --tag, as the role's do", "the store's tags need “Tags”, as the role's do"],
  ['run `env-cli cloud sync push a --overwrite`', 'run `env-cli cloud sync push a --overwrite`'],
  ["run 'az keyvault secret recover --tag x'", "run 'az keyvault secret recover --tag x'"],
])('the adoption dialog names its controls, and keeps other commands whole: %s', (sent, shown) => {
  expect(withAdoptionLabels(sent)).toBe(shown);
});

test('the console keeps the next step for a value that is too large', () => {
  const violation = { field: 'variables[0].value', description: '9 exceeds the limit valueBytesMax of 5' };
  expect(wordingOf('TOO_LARGE', `${violation.field}: ${violation.description}. Send less data.`, violation).message).toBe(
    'Value: 9 exceeds the limit valueBytesMax of 5. Send less data.',
  );
});
