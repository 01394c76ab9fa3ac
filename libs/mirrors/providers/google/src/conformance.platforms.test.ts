import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { storyCases } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { originCases } from '../../../../../test/support/adoption-rules.ts';
import type { FakeGoogle } from './testing/fake-google.ts';
import { FakeCloudFunctions } from './testing/fake-cloud-functions.ts';
import { FakeCloudRun } from './testing/fake-cloud-run.ts';
import { FakeParameterManager } from './testing/fake-parameter-manager.ts';
import { FakeRuntimeConfig } from './testing/fake-runtime-config.ts';
import { FakeSecretManager } from './testing/fake-secret-manager.ts';
import { workloadsUnderTest } from './testing/google-workloads.ts';
import { runtimeConfigUnderTest } from './testing/runtime-config-under-test.ts';
import { type GoogleTestPlace, parametersUnderTest, realGoogle, secretsUnderTest } from './testing/google-stores.ts';
import { parametersInUse, secretsInUse } from './testing/project-in-use.ts';

const real = realGoogle();
const against = real === null ? 'our fake' : `Google Cloud itself, project ${real.project}`;
const timeoutMs = real === null ? 120_000 : 3_600_000;

/** The stores, their layouts, and global and regional objects. */
const runs = [
  ['gcp-secret-manager', 'per-variable', ''],
  ['gcp-secret-manager', 'blob', ''],
  ['gcp-secret-manager', 'per-variable', 'europe-west1'],
  ['gcp-parameter-manager', 'blob', ''],
] as const;

describe.each(runs)('the conformance suite with %s in the layout %s %s', (store, layout, location) => {
  let fake: FakeGoogle | null = null;
  let place: GoogleTestPlace;
  const isSecrets = store === 'gcp-secret-manager';

  beforeAll(async () => {
    if (real === null) fake = isSecrets ? await FakeSecretManager.start() : await FakeParameterManager.start();
    place = { project: 'test-project', port: fake?.port ?? null, ...real, location };
  });
  afterAll(() => fake?.stop());

  describe(`against ${against}`, () => {
    test.each([...conformanceCases, ...storyCases.filter((story) => story.layout === layout)])(
      '$title',
      async ({ run }) => {
        const target = isSecrets ? secretsUnderTest(layout, place) : parametersUnderTest(place);
        try {
          await expect(run(target)).resolves.toBeUndefined();
        } finally {
          await target.close();
        }
      },
      timeoutMs,
    );

    // These rules change policies and delay lists, so they need the fake.
    if (real !== null) return;
    const inUse = [
      ...inUseCases('adoption', 'tags', 'manage', 'addOddObjects', 'denyWrites'),
      ...(isSecrets ? inUseCases('delayLists') : []),
    ];
    test.each([...inUse, ...originCases])('$title', async ({ run }) => {
      const target =
        fake instanceof FakeSecretManager
          ? secretsInUse(secretsUnderTest(layout, place), fake)
          : parametersInUse(parametersUnderTest(place), fake!);
      try {
        await expect(run(target)).resolves.toBeUndefined();
      } finally {
        await target.close();
      }
    });
  });
});

/** Mirrors to Google Cloud itself would need workloads that run. */
const platforms = [
  ['gcp-cloud-run', '{environment}', () => FakeCloudRun.start()],
  ['gcp-functions', 'App_{environment}', () => FakeCloudFunctions.start()],
] as const;

describe.each(platforms)('the conformance suite with %s', (provider, template, start) => {
  describe('against our fake', () => {
    test.each([...conformanceCases, ...inUseCases('workloads', 'addOddObjects', 'denyWrites')])('$title', async ({ run }) => {
      const fake = await start();
      try {
        await expect(run(workloadsUnderTest(provider, fake, template))).resolves.toBeUndefined();
      } finally {
        fake.stop();
      }
    });
  });
});

describe('the conformance suite with gcp-runtime-config against our fake', () => {
  test.each([...conformanceCases, ...inUseCases('adoption', 'tags', 'addOddObjects', 'denyWrites')])(
    '$title',
    async ({ run }) => {
      const fake = await FakeRuntimeConfig.start();
      try {
        await expect(run(runtimeConfigUnderTest(fake))).resolves.toBeUndefined();
      } finally {
        fake.stop();
      }
    },
  );
});
