import { disabledRules, disabledVariableRules, undoRules } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { keyVaultTargetOf } from './key-vault-target.ts';
import { vaultUnderTest } from './testing/azure-stores.ts';

let fake: AzureFake;
beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());

describe.each(['per-variable', 'blob'] as const)('Key Vault in the layout %s', (layout) => {
  test.each([...undoRules, ...disabledRules, ...(layout === 'blob' ? [] : disabledVariableRules)])('$title', async ({ run }) => {
    const target = vaultUnderTest(layout, fake, null);
    const { host, names } = keyVaultTargetOf(target.definition);
    const disable = async () => fake.vault(host.split('.')[0]!).disable(names.key('shop', 'PORT'));
    await expect(run({ ...target, disable })).resolves.toBeUndefined();
  });
});
