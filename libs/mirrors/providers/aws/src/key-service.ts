import type { KeyServiceProvider } from '@env-cli/provider-common';

import type { AwsProviderSettings } from './adapter.ts';

/** Symmetric keys of AWS KMS. An alias is not accepted, because it can move to a key that did not encrypt the master key. */
export const awsKms = {
  form: 'aws:arn:aws:kms:REGION:ACCOUNT:key/ID',
  pattern: /^arn:aws[a-z-]*:kms:[a-z0-9-]{1,32}:\d{12}:key\/[A-Za-z0-9-]{1,64}$/,
  load: async () => (await import('./kms-key.ts')).awsKmsKey,
} as const satisfies KeyServiceProvider<AwsProviderSettings>;
