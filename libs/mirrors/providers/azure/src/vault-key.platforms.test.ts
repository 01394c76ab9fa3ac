import { randomUUID } from 'node:crypto';

import type { KeyService } from '@env-cli/provider-common';
import { keyServiceRules } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { settingsOf } from './testing/azure-stores.ts';
import { vaultKey } from './vault-key.ts';

let fake: AzureFake;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());

function newKey(): { readonly service: KeyService; readonly path: string } {
  const path = fake.vault('clusters').keys.create(`key-${randomUUID()}`);
  const azure = { vault: '', tenantId: fake.entra.tenant, subscriptionId: '', credentials: settingsOf(fake) };
  return { service: vaultKey(`https://clusters.vault.azure.net${path}`, { azure }), path };
}

test.each(keyServiceRules)('Azure Key Vault: $title', async ({ run }) => {
  const { service, path } = newKey();
  const disable = (): void => fake.vault('clusters').keys.disable(path);
  await expect(run({ service, otherKey: newKey().service, bindsCluster: false, disable })).resolves.toBeUndefined();
});

test('the message for a disabled key names the next step', async () => {
  const { service, path } = newKey();
  fake.vault('clusters').keys.disable(path);
  const { signal } = new AbortController();
  await expect(service.wrap(new Uint8Array(32), '', signal)).rejects.toThrow(
    'wrapkey: KeyDisabled: the key is disabled. Enable it',
  );
});
