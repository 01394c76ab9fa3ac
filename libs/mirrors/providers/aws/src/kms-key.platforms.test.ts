import type { KeyService } from '@env-cli/provider-common';
import { keyServiceRules } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import { KmsProxy } from '../../../../../test/support/kms-proxy.ts';
import type { AwsProviderSettings } from './adapter.ts';
import { awsKmsKey } from './kms-key.ts';
import { settingsOf } from './testing/aws-stores.ts';

const moto = emulatorOrSkip('moto');

let emulator: RunningEmulator;
let proxy: KmsProxy;
const closing: KeyService[] = [];

async function newKey(): Promise<{ readonly service: KeyService; readonly keyId: string }> {
  const { KeyMetadata } = await proxy.administer<{ KeyMetadata: { Arn: string; KeyId: string } }>('CreateKey', {});
  const credentials = settingsOf({ account: emulator.account, region: 'eu-west-1', endpoint: proxy.endpoint });
  const aws: AwsProviderSettings['aws'] = {
    account: '',
    region: '',
    ssmPrefix: '',
    secretsManagerPrefix: '',
    credentials,
  };
  const service = awsKmsKey(KeyMetadata.Arn, { aws });
  closing.push(service);
  return { service, keyId: KeyMetadata.KeyId };
}

(moto === null ? describe.skip : describe)('a key of AWS KMS', () => {
  beforeAll(async () => {
    emulator = await RunningEmulator.start(moto!);
    proxy = await KmsProxy.to(emulator.endpoint);
  });
  afterAll(async () => {
    for (const service of closing) service.close();
    await proxy.close();
    await emulator.stop();
  });

  test.each(keyServiceRules)('$title', async ({ run }) => {
    const { service, keyId } = await newKey();
    const { service: otherKey } = await newKey();
    const disable = async (): Promise<void> => void (await proxy.administer('DisableKey', { KeyId: keyId }));
    await expect(run({ service, otherKey, bindsCluster: true, disable })).resolves.toBeUndefined();
  });
});
