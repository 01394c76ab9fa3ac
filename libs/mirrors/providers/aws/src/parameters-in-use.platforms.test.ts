import { PutParameterCommand, type PutParameterRequest, RemoveTagsFromResourceCommand } from '@aws-sdk/client-ssm';
import type { CloudProvider } from '@env-cli/outbox';
import { hash } from '@env-cli/provider-common/testing';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../../../../test/support/aws-emulators.ts';
import { AwsHarness } from './testing/aws-harness.ts';
import { RawParameters } from './testing/aws-stores.ts';
import { DirectKey, obstaclesOf, owner, settingsIn } from './testing/direct-calls.ts';
import { type EmulatedAccount, startAccount } from './testing/emulated-account.ts';
import { denial, manualPolicy } from './testing/policy.ts';

const moto = emulatorOrSkip('moto');
const policy = manualPolicy({ 'env-cli': 'env-cli-test' });

(moto === null ? describe.skip : describe)('parameters that other programs use (moto)', () => {
  let aws: EmulatedAccount;
  let harness: AwsHarness;
  let raw: RawParameters;
  let provider: CloudProvider;

  beforeAll(async () => {
    aws = await startAccount(moto!, policy);
  });
  afterAll(() => aws.close());
  beforeEach(() => {
    aws.proxy.reset();
    aws.proxy.policy = policy;
    harness = new AwsHarness(aws);
    raw = new RawParameters(aws, name(''));
    provider = open();
  });
  afterEach(async () => {
    await harness.close();
    await provider.close();
    raw.client.destroy();
  });

  const name = (variable: string) => `/${harness.prefix}/shop/${variable}`;
  const open = () => harness.provider('aws-ssm', {}, { owner, hash });
  const direct = (variable: string) => new DirectKey(provider, name(variable));
  const start = async (options: Readonly<Record<string, string>> = {}) => {
    harness.defineStore('aws-ssm', options, { deleteShareMaxPercent: 100 });
    await harness.startLeader();
  };
  const deliver = async (variables: Record<string, string>) => {
    for (const variable of Object.keys(variables)) harness.cluster.plainNames.add(variable);
    harness.cluster.write('shop', variables);
    await harness.settled();
    return harness.cluster.reports.at(-1)!.status;
  };
  const create = (variable: string, more: Partial<PutParameterRequest> = {}) =>
    raw.client.send(new PutParameterCommand({ Name: name(variable), Value: '1', Type: 'String', ...more }));
  const contents = async () => (await raw.parameters()).map(({ Type, Value, Version }) => `${Type} ${Value} v${Version}`);
  // moto returns pages of 10, whatever the request says.
  const described = () =>
    aws.proxy.calls.filter(({ body }) => !('NextToken' in body) && JSON.stringify(body).includes('"Key":"Name"')).length;
  const mismatch = { kind: 'fail', status: 400, type: 'HierarchyTypeMismatchException', message: '' } as const;
  const pass = { kind: 'pass' } as const;

  test.each<Partial<PutParameterRequest>>([
    { Type: 'String', Tier: 'Standard', DataType: 'aws:ec2:image', Description: 'image of the shop' },
    { Type: 'StringList', Tier: 'Standard', AllowedPattern: '^[0-9,]+$' },
    { Type: 'SecureString', Tier: 'Advanced', KeyId: 'alias/shop' },
  ])(
    'an adopted $Type keeps its settings through a write and a release, whatever the options of the mirror are',
    async (settings) => {
      const Policies = '[{"Type":"NoChangeNotification","Version":"1.0","Attributes":{"After":"20","Unit":"Days"}}]';
      await create('A', {
        ...settings,
        ...(settings.Tier === 'Advanced' && { Policies }),
        Tags: [{ Key: 'team', Value: 'shop' }],
      });
      const before = await raw.describe(name('A'));
      await start({ kms_key_id: 'alias/mirror', tier: settings.Tier === 'Advanced' ? 'auto' : 'advanced' });
      await deliver({ A: '1' });
      await deliver({ A: '2' });
      // moto keeps the settings that a request omits, so the request itself must have them.
      expect(aws.proxy.calls.filter(({ operation }) => operation === 'PutParameter')).toMatchObject([{ body: settings }]);
      expect(await direct('A').release((await direct('A').read())!)).toBeNull();
      expect(await raw.describe(name('A'))).toEqual({ ...before, version: '2' });
    },
  );

  test('new parameters get the tags and the key of the options, and a list has these settings', async () => {
    await create('A', { Type: 'SecureString' });
    await start({ tags: 'Project=web shop', kms_key_id: 'alias/shop' });
    await deliver({ A: '1', B: '1' });
    expect(await settingsIn(provider)).toEqual([
      { tags: {}, kmsKeyId: '' },
      { tags: { Project: 'web shop' }, kmsKeyId: 'alias/shop' },
    ]);
  });

  test('one DescribeParameters serves 50 writes to adopted parameters, and other steps need none', async () => {
    const variables = Array.from({ length: 51 }, (_, at) => `V${at}`);
    const all = (value: string) => Object.fromEntries(variables.map((variable) => [variable, value]));
    for (const variable of variables) await create(variable);
    await start();
    await deliver({ ...all('1'), NEW: '1' });
    await direct('NEW').write('2', 'SecureString', { origin: 'created' });
    expect(described()).toBe(0);
    expect(await deliver({ ...all('2'), NEW: '3' })).toMatchObject({ state: 'SYNCED' });
    expect(described()).toBe(2);
  });

  test('an adopted parameter is not written while AWS lists the settings of another version', async () => {
    await create('A');
    await create('A', { Overwrite: true });
    const late = JSON.stringify({ Parameters: [{ Name: name('A'), Version: 1 }] });
    aws.proxy.fate = ({ operation }) => (operation === 'DescribeParameters' ? { kind: 'rewrite', transform: () => late } : pass);
    expect(await direct('A').write('2', 'String', { origin: 'adopted' })).toMatchObject({ class: 'unavailable' });
    expect(aws.proxy.writes()).toEqual([]);
  });

  test('the ID of an image that AWS discards after a successful response does not count as written', async () => {
    await create('A', { DataType: 'aws:ec2:image' });
    aws.proxy.fate = ({ operation }) =>
      operation === 'PutParameter' ? { kind: 'fail', status: 200, type: '', message: '' } : pass;
    expect((await direct('A').write('ami-0', 'String'))?.message).toContain('the ID of an available image');
  });

  test('a secret reaches an adopted String only with the consent to encrypt it, and the parameter keeps its description', async () => {
    await create('A', { Description: 'of the shop' });
    await start();
    await deliver({ A: '1' });
    harness.cluster.plainNames.clear();
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(await contents()).toEqual(['String 1 v1']);
    harness.defineStore('aws-ssm', {}, { adoption: { encrypt: true, managed: false, omittedPrefix: '', spellings: [] } });
    await harness.settled();
    expect(await contents()).toEqual(['SecureString 2 v2']);
    expect((await raw.describe(name('A'))).settings.Description).toBe('of the shop');
  });

  test('the end of a mirror deletes a parameter that a released version created', async () => {
    await direct('A').write('1', 'SecureString');
    await start();
    await deliver({ A: '1' });
    harness.cluster.undefine(1);
    await harness.settled();
    expect(await contents()).toEqual([]);
  });

  test('a change of the type overwrites the parameter', async () => {
    await direct('A').write('1', 'String', { origin: 'created' });
    expect(await direct('A').write('1', 'SecureString', { origin: 'created' })).toBeNull();
    expect(await contents()).toEqual(['SecureString 1 v2']);
  });

  test.each([
    [{ origin: 'created' }, { class: 'unavailable', retryAfterMs: 30_000 }, 'SecureString 1 v1'],
    [{ origin: 'adopted' }, { class: 'refused' }, 'String 1 v1'],
    [{}, { class: 'refused' }, 'String 1 v1'],
  ] as const)(
    'if AWS refuses another type, only a parameter that the mirror created is replaced: %j',
    async (stamp, failure, left) => {
      await direct('A').write('1', 'String', stamp);
      aws.proxy.fate = ({ body }) => (body['Overwrite'] === true ? mismatch : pass);
      expect(await direct('A').write('1', 'SecureString', stamp)).toMatchObject(failure);
      await direct('A').write('1', 'SecureString', stamp);
      expect(await contents()).toEqual([left]);
    },
  );

  test("a parameter that loses the mirror's stamp is not deleted to change its type", async () => {
    await direct('A').write('1', 'String', { origin: 'created' });
    aws.proxy.reset();
    const removed = Promise.withResolvers<void>();
    const wasRefused = () => aws.proxy.operations('PutParameter').length > 0;
    aws.proxy.fate = ({ operation }) => {
      if (operation === 'PutParameter') return mismatch;
      return wasRefused() ? { kind: 'delay', until: removed.promise } : pass;
    };
    const written = direct('A').write('1', 'SecureString', { origin: 'created' });
    await until(wasRefused);
    await raw.client.send(
      new RemoveTagsFromResourceCommand({ ResourceType: 'Parameter', ResourceId: name('A'), TagKeys: ['env-cli:mirror'] }),
    );
    removed.resolve();
    expect(await written).toMatchObject({ class: 'conflict' });
    expect(await contents()).toEqual(['String 1 v1']);
  });

  test("the release of a parameter keeps another mirror's stamp, removes the tag of the tier, and can be repeated", async () => {
    await direct('A').write('x'.repeat(5_000), 'String');
    const outdated = (await direct('A').read())!;
    await direct('A').mark({ mirror: 'default/other' });
    expect(await direct('A').release(outdated)).toMatchObject({ class: 'conflict' });
    const found = (await direct('A').read())!;
    expect([await direct('A').release(found), await direct('A').release(found)]).toEqual([null, null]);
    expect((await raw.describe(name('A'))).tags).toEqual([]);
  });

  test('a parameter counts as created only if its first version is known and not older than the mirror', async () => {
    await create('A');
    const firstMs = (await raw.parameters())[0]!.LastModifiedDate!.getTime();
    await direct('A').write('2', 'String');
    expect([await direct('A').wasCreated(firstMs), await direct('A').wasCreated(firstMs + 1)]).toEqual([true, false]);
    aws.proxy.policy = [...policy, denial('ssm:GetParameters')];
    expect(await direct('A').wasCreated(0)).toBe(false);
    aws.proxy.policy = policy;
    for (let version = 3; version <= 101; version++) await raw.put(name('A'), '3');
    expect(await direct('A').wasCreated(0)).toBe(false);
  });

  test('parameters that are denied, managed or full of tags are named, and block only their own variables', async () => {
    await create('DENIED');
    await create('SEALED', { Type: 'SecureString' });
    await create('STACK', { Tags: [{ Key: 'aws:cloudformation:stack-name', Value: 'shop' }] });
    for (const length of [41, 42])
      await create(`TAGS_${length}`, { Tags: Array.from({ length }, (_, at) => ({ Key: `t${at}`, Value: 'x' })) });
    aws.proxy.policy = [...policy, denial('ssm:*', '*/DENIED')];
    // A denial by KMS fails the whole call (Droplr/aws-env#29).
    aws.proxy.fate = ({ body }) =>
      body['WithDecryption'] === true && /Path|SEALED/.test(JSON.stringify(body))
        ? { kind: 'fail', status: 400, type: 'AccessDeniedException', message: 'not authorized to perform: kms:Decrypt' }
        : pass;
    expect(await obstaclesOf(open())).toEqual({
      DENIED: 'cannot be read without the permission ssm:GetParameters',
      SEALED: 'cannot be read without the permission kms:Decrypt',
      STACK: { manager: { name: expect.stringContaining('CloudFormation'), writesValue: false } },
      TAGS_41: null,
      TAGS_42: { problem: 'has 42 of at most 50 tags, and a stamp needs 9' },
    });
    await start();
    expect(await deliver({ A: '1' })).toMatchObject({ state: 'SYNCED' });
    const { variables } = await deliver({ A: '2', DENIED: '1', SEALED: '1', STACK: '1' });
    expect(variables).toMatchObject(['DENIED', 'SEALED', 'STACK'].map((variable) => ({ variable, state: 'BLOCKED_BY_POLICY' })));
    expect(new Set(aws.proxy.writes().map(({ key }) => key))).toEqual(new Set([name('A')]));
    expect((await raw.all()).get(name('A'))).toBe('2');
  });

  test('the removal of a variable fails if the mirror cannot read the tags of its parameter', async () => {
    await start();
    await deliver({ A: '1', B: '1' });
    aws.proxy.policy = [...policy, denial('ssm:*', '*/B')];
    expect(await deliver({ A: '1' })).toMatchObject({ state: 'TARGET_ERROR' });
  });
});
