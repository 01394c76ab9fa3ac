import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { storyCases } from '@env-cli/provider-common/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../../../../../test/support/aws-emulators.ts';
import { type AwsTestEndpoint, realAws } from './aws-stores.ts';
import { type EmulatedAccount, startAccount } from './emulated-account.ts';
import { manualPolicy } from './policy.ts';
import { storeUnderTest } from './store-under-test.ts';

const real = realAws();
/** At the emulators, mirrors have only the permissions that the manual asks for. */
export const policy = manualPolicy({ 'env-cli': 'env-cli-test', 'shop-*': '*', '/prod/': '/default/' });

/** Without AWS credentials, each store is tested with the emulator that implements it correctly. */
const emulators = {
  'aws-ssm': 'moto',
  // After a staging label was moved back, moto still returns the new value.
  'aws-secrets-manager': 'ministack',
} as const;

export function describeStore(store: keyof typeof emulators, layout: 'per-variable' | 'blob'): void {
  describe(`the conformance suite with ${store} in the layout ${layout}`, () => {
    const emulated = emulators[store];
    const found = real === null ? emulatorOrSkip(emulated) : null;
    const against = real === null ? `the emulator ${emulated}` : `AWS itself, account ${real.account}, ${real.region}`;
    const inUse = [
      ...inUseCases('adoption', 'tags', 'manage', 'addOddObjects', 'denyWrites'),
      ...(store === 'aws-ssm' ? [] : inUseCases('delayLists')),
    ];
    const timeoutMs = real === null ? 120_000 : 3_600_000;
    let account: EmulatedAccount | null = null;
    let place: AwsTestEndpoint;

    beforeAll(async () => {
      if (found !== null) account = await startAccount(found, policy);
      place = real ?? account!;
    });
    afterAll(async () => account?.close());
    afterEach(() => account?.proxy.reset());

    (real === null && found === null ? describe.skip : describe)(`against ${against}`, () => {
      test.each([...conformanceCases, ...(real === null ? inUse : [])])(
        '$title',
        async ({ run }) => {
          const target = storeUnderTest(store, layout, place);
          try {
            await expect(run(target)).resolves.toBeUndefined();
          } finally {
            await target.close();
          }
        },
        timeoutMs,
      );

      test.each(storyCases.filter((story) => story.layout === layout))(
        '$title',
        async ({ run }) => {
          const target = storeUnderTest(store, layout, place);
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
}
