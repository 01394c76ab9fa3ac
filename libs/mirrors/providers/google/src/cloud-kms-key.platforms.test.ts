import { randomUUID } from 'node:crypto';

import type { KeyService } from '@env-cli/provider-common';
import { keyServiceRules } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { cloudKmsKey } from './cloud-kms-key.ts';
import { FakeCloudKms } from './testing/fake-cloud-kms.ts';

let fake: FakeCloudKms;

beforeAll(async () => {
  fake = await FakeCloudKms.start();
});
afterAll(() => fake.stop());

function newKey(): { readonly service: KeyService; readonly name: string } {
  const name = fake.createKey(randomUUID());
  const env = { CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS: `http://127.0.0.1:${fake.port}` };
  const google = { project: '', secretManagerPrefix: '', credentials: { credentialsFile: '', env } };
  return { service: cloudKmsKey(name, { google }), name };
}

test.each(keyServiceRules)('Cloud KMS: $title', async ({ run }) => {
  const { service, name } = newKey();
  const disable = (): void => void fake.disabled.add(name);
  await expect(run({ service, otherKey: newKey().service, bindsCluster: true, disable })).resolves.toBeUndefined();
});

test('a master key that changed on its way is reported, and not taken for another key', async () => {
  const { service } = newKey();
  const { signal } = new AbortController();
  const wrapped = await service.wrap(new Uint8Array(32), 'c0ffee', signal);
  fake.damages = true;
  await expect(service.unwrap(wrapped, 'c0ffee', signal)).rejects.toThrow('the bytes changed on their way');
  await expect(service.wrap(new Uint8Array(32), 'c0ffee', signal)).rejects.toThrow('the bytes changed on their way');
  fake.damages = false;
});
