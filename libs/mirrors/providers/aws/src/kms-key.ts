import { DecryptCommand, EncryptCommand, KMSClient } from '@aws-sdk/client-kms';
import { TargetError } from '@env-cli/outbox';
import type { KeyService } from '@env-cli/provider-common';

import type { AwsProviderSettings } from './adapter.ts';
import { CachedCredentials } from './cached-credentials.ts';
import { ownCredentials } from './credentials.ts';
import { nameOfError, targetErrorOf } from './failure.ts';
import { renewRejected } from './renew-rejected.ts';
import { commonConfigOf } from './session.ts';

/** Errors of AWS for a wrapped key that belongs to another KMS key or to another cluster. */
const foreign: readonly string[] = ['InvalidCiphertextException', 'IncorrectKeyException'];

/** Explanations of the errors that an operator can correct. The key can become usable again. */
const problems: Readonly<Record<string, string>> = {
  AccessDeniedException: 'the credentials need kms:Encrypt and kms:Decrypt for this key',
  DisabledException: 'the key is disabled. Enable it',
  KMSInvalidStateException: 'the key awaits its deletion or is not ready. Cancel the deletion',
  KeyUnavailableException: 'the key is not available at the moment',
  NotFoundException: 'the key does not exist',
};

/** A key of AWS KMS. The encryption context binds the master key to its cluster, and key policies can require it. */
export function awsKmsKey(arn: string, { aws }: AwsProviderSettings): KeyService {
  const region = arn.split(':')[3]!;
  const credentials = new CachedCredentials('AWS credentials', ownCredentials(aws.credentials));
  const client = new KMSClient({ ...commonConfigOf({ region }, aws.credentials), credentials: credentials.provider });
  client.middlewareStack.add(renewRejected(credentials), { step: 'initialize' });
  return {
    wrap: async (masterKey, clusterId, signal) => {
      const command = new EncryptCommand({ KeyId: arn, Plaintext: masterKey, EncryptionContext: contextOf(clusterId) });
      try {
        return bytesOf((await client.send(command, { abortSignal: signal })).CiphertextBlob);
      } catch (error) {
        throw failureOf(error, 'kms:Encrypt');
      }
    },
    unwrap: async (wrapped, clusterId, signal) => {
      const command = new DecryptCommand({ KeyId: arn, CiphertextBlob: wrapped, EncryptionContext: contextOf(clusterId) });
      try {
        return bytesOf((await client.send(command, { abortSignal: signal })).Plaintext);
      } catch (error) {
        if (foreign.includes(nameOfError(error))) return null;
        throw failureOf(error, 'kms:Decrypt');
      }
    },
    close: () => client.destroy(),
  };
}

function contextOf(clusterId: string): Record<string, string> {
  return { 'env-cli-cluster': clusterId };
}

function bytesOf(bytes: Uint8Array | undefined): Uint8Array {
  if (bytes !== undefined) return bytes;
  throw new TargetError('connection-lost', 'AWS KMS returned no key');
}

function failureOf(error: unknown, doing: string): unknown {
  const name = nameOfError(error);
  const problem = Object.hasOwn(problems, name) ? problems[name] : undefined;
  return problem === undefined ? targetErrorOf(error, doing) : new TargetError('unavailable', `${doing}: ${name}: ${problem}`);
}
