import {
  CreateSecretCommand,
  type CreateSecretRequest,
  GetSecretValueCommand,
  ReplicateSecretToRegionsCommand,
} from '@aws-sdk/client-secrets-manager';
import type { CloudProvider } from '@env-cli/outbox';
import { hash, undoRules } from '@env-cli/provider-common/testing';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../../../../test/support/aws-emulators.ts';
import { AwsHarness } from './testing/aws-harness.ts';
import { RawSecrets } from './testing/aws-stores.ts';
import { calls, DirectKey, obstaclesOf, owner, settingsIn } from './testing/direct-calls.ts';
import { type EmulatedAccount, startAccount } from './testing/emulated-account.ts';
import { denial, manualPolicy } from './testing/policy.ts';
import { storeUnderTest } from './testing/store-under-test.ts';

const ministack = emulatorOrSkip('ministack');
const moto = emulatorOrSkip('moto');
const policy = manualPolicy({ 'env-cli': 'env-cli-test' });

(ministack === null ? describe.skip : describe)('secrets that other programs use (ministack)', () => {
  let aws: EmulatedAccount;
  let harness: AwsHarness;
  let raw: RawSecrets;
  let provider: CloudProvider;

  beforeAll(async () => {
    aws = await startAccount(ministack!, policy);
  });
  afterAll(() => aws.close());
  beforeEach(() => {
    aws.proxy.reset();
    aws.proxy.policy = policy;
    harness = new AwsHarness(aws);
    raw = new RawSecrets(aws, name(''));
    provider = open();
  });
  afterEach(async () => {
    await harness.close();
    await provider.close();
    raw.client.destroy();
  });

  const name = (variable: string) => `${harness.prefix}/shop/${variable}`;
  const open = () => harness.provider('aws-secrets-manager', {}, { owner, hash });
  const direct = (variable: string) => new DirectKey(provider, name(variable));
  const start = async (options: Readonly<Record<string, string>> = {}) => {
    harness.defineStore('aws-secrets-manager', options, { deleteShareMaxPercent: 100 });
    await harness.startLeader();
  };
  const deliver = async (variables: Record<string, string>) => {
    harness.cluster.write('shop', variables);
    await harness.settled();
    return harness.cluster.reports.at(-1)!.status;
  };
  const create = (variable: string, more: Partial<CreateSecretRequest> = { SecretString: '1' }) =>
    raw.client.send(new CreateSecretCommand({ Name: name(variable), ...more }));

  describe.each(['per-variable', 'blob'] as const)('in the layout %s', (layout) => {
    test.each(undoRules)('$title', ({ run }) =>
      expect(run(storeUnderTest('aws-secrets-manager', layout, aws))).resolves.toBeUndefined(),
    );
  });

  test('a deleted secret of a recent revision is read only if it is wanted again', async () => {
    await start();
    await deliver({ A: '1' });
    await deliver({});
    expect((await provider.read('shop', [name('A')], calls, [])).keys).toEqual([]);
    expect(await direct('A').read()).toMatchObject({ valueHash: null });
  });

  test('an adopted secret with text in SecretBinary keeps that field and its KMS key', async () => {
    await create('A', { SecretBinary: encodeUtf8('1'), KmsKeyId: 'alias/shop', Description: 'of the shop' });
    const { settings } = await raw.describe(name('A'));
    await start({ kms_key_id: 'alias/mirror' });
    for (const A of ['1', '2', '1']) {
      await deliver({ A });
      const { SecretString, SecretBinary = new Uint8Array() } = await raw.client.send(
        new GetSecretValueCommand({ SecretId: name('A') }),
      );
      expect([SecretString, decodeUtf8(SecretBinary)]).toEqual([undefined, A]);
    }
    expect((await raw.describe(name('A'))).settings).toEqual(settings);
  });

  test.each([
    ['the rotation of Secrets Manager', { RotationEnabled: true }],
    ['the AWS service rds', { OwningService: 'rds', RotationEnabled: true }],
    ['the replication from us-east-1', { PrimaryRegion: 'us-east-1' }],
  ])('a secret that %s writes is not adopted', async (manager, fields) => {
    await create('A');
    const extended = (_field: string, value: { Name?: string } | null) =>
      value?.Name === name('A') ? { ...value, ...fields } : value;
    aws.proxy.fate = ({ service }) =>
      service === 'sts' ? { kind: 'pass' } : { kind: 'rewrite', transform: (body) => JSON.stringify(JSON.parse(body, extended)) };
    expect(await obstaclesOf(open())).toEqual({ A: { manager: { name: manager, writesValue: true } } });
    await start();
    expect(await deliver({ A: '1' })).toMatchObject({ state: 'BLOCKED_BY_POLICY', reason: expect.stringContaining(manager) });
    expect(aws.proxy.writes()).toEqual([]);
  });

  test('a secret with replicas is adopted and written, and its deletion fails with their regions', async () => {
    await create('A');
    await raw.client.send(
      new ReplicateSecretToRegionsCommand({ SecretId: name('A'), AddReplicaRegions: [{ Region: 'us-east-1' }] }),
    );
    await start();
    await deliver({ A: '1' });
    await deliver({ A: '2' });
    expect((await deliver({})).reason).toContain('remove those in us-east-1');
    expect((await raw.all()).get(name('A'))).toBe('2');
  });

  test('secrets that are denied or binary are named, and block only their own variables', async () => {
    await create('BINARY', { SecretBinary: Uint8Array.of(0xff) });
    await create('DENIED');
    await create('SEALED');
    aws.proxy.policy = [...policy, denial('*', '*/DENIED-*'), denial('*:GetSecretValue', '*/SEALED-*')];
    expect(await obstaclesOf(open())).toEqual({
      BINARY: expect.stringContaining('binary data'),
      DENIED: 'cannot be read without the permission secretsmanager:GetSecretValue',
      SEALED: 'cannot be read without the permission secretsmanager:GetSecretValue',
    });
    await start();
    const { variables } = await deliver({ A: '1', BINARY: '1', DENIED: '1', SEALED: '1' });
    expect(variables).toMatchObject(['BINARY', 'DENIED', 'SEALED'].map((variable) => ({ variable, state: 'BLOCKED_BY_POLICY' })));
    expect(aws.proxy.writes().map(({ key }) => key)).toEqual([name('A')]);
  });

  test.each(['DescribeSecret', 'GetSecretValue'])(
    'the removal of a variable fails if %s is denied for its secret',
    async (action) => {
      await start();
      await deliver({ A: '1', B: '1' });
      aws.proxy.policy = [...policy, denial(`*:${action}`, '*/B-*')];
      expect(await deliver({ A: '1' })).toMatchObject({ state: 'TARGET_ERROR' });
    },
  );

  test("the release of a secret keeps another mirror's stamp, and can be repeated", async () => {
    await direct('A').write('1', '');
    const outdated = (await direct('A').read())!;
    await direct('A').mark({ mirror: 'default/other' });
    expect(await direct('A').release(outdated)).toMatchObject({ class: 'conflict' });
    const found = (await direct('A').read())!;
    expect([await direct('A').release(found), await direct('A').release(found)]).toEqual([null, null]);
    expect((await raw.describe(name('A'))).tags).toEqual([]);
  });
});

(moto === null ? describe.skip : describe)(
  'secrets at moto, which lists KMS keys and names a first version after its token',
  () => {
    let aws: EmulatedAccount;
    beforeAll(async () => {
      aws = await startAccount(moto!, policy);
    });
    afterAll(() => aws.close());

    test('a new secret gets the tags and the key of the options, and a list has these settings', async () => {
      const harness = new AwsHarness(aws);
      const provider = harness.provider(
        'aws-secrets-manager',
        { tags: 'Project=web shop', kms_key_id: 'alias/shop' },
        { owner, hash },
      );
      await new DirectKey(provider, `${harness.prefix}/shop/A`).write('1', '');
      expect(await settingsIn(provider)).toEqual([{ tags: { Project: 'web shop' }, kmsKeyId: 'alias/shop' }]);
      await provider.close();
    });

    test('the versions of a secret show whether the mirror created it, and otherwise its age decides', async () => {
      const harness = new AwsHarness(aws);
      const provider = harness.provider('aws-secrets-manager', {}, { owner, hash });
      const direct = (variable: string) => new DirectKey(provider, `${harness.prefix}/shop/${variable}`);
      const raw = new RawSecrets(aws, harness.prefix);
      await raw.put(`${harness.prefix}/shop/THEIRS`, '1');
      await direct('THEIRS').mark();
      expect(await direct('THEIRS').wasCreated(0)).toBe(false);
      await direct('THEIRS').write('2', '');
      expect(await direct('THEIRS').wasCreated(0)).toBe(false);
      await direct('OURS').write('1', '');
      expect(await direct('OURS').wasCreated(Infinity)).toBe(true);
      await direct('OURS').write('2', '');
      expect([await direct('OURS').wasCreated(0), await direct('OURS').wasCreated(Infinity)]).toEqual([true, false]);
      await provider.close();
      await raw.close();
    });
  },
);
