import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { storyCases } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { appsUnderTest } from './testing/azure-apps.ts';
import { containersUnderTest } from './testing/azure-containers.ts';
import { storeUnderTest } from './testing/azure-settings.ts';
import { realPlace, vaultUnderTest } from './testing/azure-stores.ts';

const vault = realPlace('ENV_CLI_TEST_AZURE_VAULT');
const store = realPlace('ENV_CLI_TEST_AZURE_STORE');
const stores = [
  ['azure-key-vault', 'per-variable', vaultUnderTest, vault],
  ['azure-key-vault', 'blob', vaultUnderTest, vault],
  ['azure-app-configuration', 'per-variable', storeUnderTest, store],
  ['azure-app-configuration', 'blob', storeUnderTest, store],
] as const;

describe.each(stores)('the conformance suite with %s in the layout %s', (_store, layout, open, real) => {
  const timeoutMs = real === null ? 120_000 : 3_600_000;
  let fake: AzureFake | null = null;
  beforeAll(async () => {
    if (real === null) fake = await AzureFake.start();
  });
  afterAll(() => fake?.close());

  describe(`against ${real === null ? 'our fake' : `Azure itself, ${real.name}`}`, () => {
    const inUse = real === null ? inUseCases('adoption', 'tags', 'manage', 'addOddObjects', 'denyWrites') : [];
    test.each([...conformanceCases, ...inUse, ...storyCases.filter((story) => story.layout === layout)])(
      '$title',
      async ({ run }) => {
        const target = open(layout, fake, real);
        try {
          await expect(run(target)).resolves.toBeUndefined();
        } finally {
          await target.close();
        }
      },
      timeoutMs,
    );
  });
});

/** Azure does not return secure values, so people cannot read them either. */
const withReadableValues = 'people can list the objects of every program, with environment, owner and the values of the mirror';
const workloads = [
  ['azure-functions', '', appsUnderTest, conformanceCases],
  ['azure-container-instances', ' with plain values', (fake: AzureFake) => containersUnderTest(fake, 'on'), conformanceCases],
  [
    'azure-container-instances',
    ' with secure values',
    (fake: AzureFake) => containersUnderTest(fake, 'off'),
    conformanceCases.filter(({ title }) => title !== withReadableValues),
  ],
] as const;

describe.each(workloads)('the conformance suite with %s against our fake%s', (_provider, _values, open, cases) => {
  let fake: AzureFake;
  beforeAll(async () => {
    fake = await AzureFake.start();
  });
  afterAll(() => fake.close());

  test.each([...cases, ...inUseCases('workloads', 'addOddObjects', 'denyWrites')])('$title', async ({ run }) => {
    await expect(run(open(fake))).resolves.toBeUndefined();
  });
});
