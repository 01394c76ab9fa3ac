import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../../../../test/support/aws-emulators.ts';
import type { AwsTestEndpoint } from './testing/aws-stores.ts';
import { RawServices } from './testing/ecs-services.ts';
import { type EmulatedAccount, startAccount } from './testing/emulated-account.ts';
import { RawFunctions } from './testing/lambda-functions.ts';
import { describeStore, policy } from './testing/store-conformance.ts';
import { workloadsUnderTest } from './testing/workloads-under-test.ts';

describeStore('aws-ssm', 'per-variable');
describeStore('aws-secrets-manager', 'blob');

const ministack = emulatorOrSkip('ministack');

const workloads = [
  ['aws-ecs', '', (place: AwsTestEndpoint) => new RawServices(place), {}],
  ['aws-lambda', '', (place: AwsTestEndpoint) => new RawFunctions(place), {}],
  ['aws-lambda', ' with an alias', (place: AwsTestEndpoint) => new RawFunctions(place, 'live'), { alias: 'live' }],
] as const;

describe.each(workloads)('the conformance suite with %s', (provider, how, open, options) => {
  let account: EmulatedAccount | null = null;
  let place: AwsTestEndpoint;

  beforeAll(async () => {
    if (ministack === null) return;
    account = await startAccount(
      ministack,
      policy.filter(({ Sid }) => Sid !== 'OnlyWithAlias' || 'alias' in options),
    );
    place = account;
  });
  afterAll(async () => account?.close());
  afterEach(() => account?.proxy.reset());

  (ministack === null ? describe.skip : describe)(`against the emulator ministack${how}`, () => {
    test.each([...conformanceCases, ...inUseCases('workloads', 'denyWrites')])('$title', async ({ run }) => {
      const target = await workloadsUnderTest(provider, place, open(place), options);
      try {
        await expect(run(target)).resolves.toBeUndefined();
      } finally {
        await target.close();
      }
    });
  });
});
