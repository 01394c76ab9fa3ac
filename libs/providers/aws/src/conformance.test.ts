import { conformanceCases, inUseCases } from '@env-cli/outbox/testing';
import { storyCases } from '@env-cli/provider-common/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';

import { isFullRun } from '../../../../test/support/full-run.ts';
import { emulatorOrSkip } from '../../../../test/support/aws-emulators.ts';
import { type AwsTestEndpoint, realAws } from './testing/aws-stores.ts';
import { RawServices } from './testing/ecs-services.ts';
import { type EmulatedAccount, startAccount } from './testing/emulated-account.ts';
import { RawFunctions } from './testing/lambda-functions.ts';
import { manualPolicy } from './testing/policy.ts';
import { storeUnderTest } from './testing/store-under-test.ts';
import { workloadsUnderTest } from './testing/workloads-under-test.ts';

const real = realAws();
/** At the emulators, mirrors have only the permissions that the manual asks for. */
const policy = manualPolicy({ 'env-cli': 'env-cli-test', 'shop-*': '*', '/prod/': '/default/' });

/** Without AWS credentials, each store is tested with the emulator that implements it correctly. */
const runs = [
  ['aws-ssm', 'per-variable', 'moto'],
  ['aws-ssm', 'blob', 'moto'],
  // After a staging label was moved back, moto still returns the new value.
  ['aws-secrets-manager', 'per-variable', 'ministack'],
  ['aws-secrets-manager', 'blob', 'ministack'],
] as const;

/** The tests for every change use each store, each layout and each emulator once, and leave out the workloads. */
const isComplete = isFullRun || real !== null;

describe.each(isComplete ? runs : [runs[1], runs[2]])(
  'the conformance suite with %s in the layout %s',
  (store, layout, emulated) => {
    const found = real === null ? emulatorOrSkip(emulated) : null;
    const against = real === null ? `the emulator ${emulated}` : `AWS itself, account ${real.account}, ${real.region}`;
    const inUse = [
      ...inUseCases('adoption', 'manage', 'addOddObjects', 'denyWrites'),
      ...(store === 'aws-ssm' ? [] : inUseCases('delayLists')),
    ];
    const timeoutMs = real === null ? 60_000 : 3_600_000;
    let account: EmulatedAccount | null = null;
    let place: AwsTestEndpoint;

    beforeAll(async () => {
      if (found !== null) account = await startAccount(found, policy);
      place = real ?? account!;
    }, 60_000);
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
  },
);

const ministack = emulatorOrSkip('ministack');

const workloads = [
  ['aws-ecs', '', (place: AwsTestEndpoint) => new RawServices(place), {}],
  ['aws-lambda', '', (place: AwsTestEndpoint) => new RawFunctions(place), {}],
  ['aws-lambda', ' with an alias', (place: AwsTestEndpoint) => new RawFunctions(place, 'live'), { alias: 'live' }],
] as const;

if (isComplete)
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
    }, 60_000);
    afterAll(async () => account?.close());
    afterEach(() => account?.proxy.reset());

    (ministack === null ? describe.skip : describe)(`against the emulator ministack${how}`, () => {
      test.each([...conformanceCases, ...inUseCases('workloads', 'denyWrites')])(
        '$title',
        async ({ run }) => {
          const target = await workloadsUnderTest(provider, place, open(place), options);
          try {
            await expect(run(target)).resolves.toBeUndefined();
          } finally {
            await target.close();
          }
        },
        60_000,
      );
    });
  });
