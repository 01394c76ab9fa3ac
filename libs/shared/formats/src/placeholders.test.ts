import { expect, test } from '@jest/globals';

import { placeholderOf } from './placeholders.ts';

test.each([
  ['empty', ['', ' ', '\r\n']],
  ['hidden', ['[SENSITIVE]', '[SENSITIVE]\n', '<hidden-by-infisical>', '[RESTRICTED]', '[MASKED]', '[secret]', '<sensitive>']],
  ['hidden', ['(sensitive value)', 'REDACTED', '***REDACTED***', '***', '••••••••', '****************a1b2']],
  ['hidden', ['<your-api-key>', 'your_api_key_here', '(secret)', '(secret, 1 byte)', '(secret, 1,024 bytes)', '(redacted)']],
  ['reference', ['op://shop/database/password', 'pg://app:{{ op://shop/db/password }}@db', 'ref+awsssm://shop/key']],
  ['reference', ['vault:secret/data/shop#api_key', '<path:secret/data/shop#key>', '{{resolve:ssm-secure:/shop/key}}']],
  ['reference', ['@Microsoft.KeyVault(VaultName=shop;SecretName=key)', 'sm://shop/key']],
  [null, ['secret', 'hidden', 'changeme', '0', 'null', '*', '**', '* * * * *', '**/*.ts', '[]', '["secret"]', 'a[SENSITIVE]']],
  [null, ['vault:8200', 'vault:8200/v1', 'vault:v1:c2VjcmV0', 'https://vault:8200/ui#top', 'shop://a/b', 'op://']],
])('the kind of placeholder is %s for each of %j', (kind, values) => {
  expect(values.map(placeholderOf)).toEqual(values.map(() => kind));
});
