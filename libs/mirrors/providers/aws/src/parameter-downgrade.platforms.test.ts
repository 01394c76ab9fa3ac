import { GetParameterCommand, PutParameterCommand, type PutParameterRequest } from '@aws-sdk/client-ssm';
import type { MirrorDefinition } from '@env-cli/mirroring';
import { upkeepOption } from '@env-cli/provider-common';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip } from '../../../../../test/support/aws-emulators.ts';
import { awsDefinition } from './aws-target.ts';
import { AwsHarness } from './testing/aws-harness.ts';
import { RawParameters } from './testing/aws-stores.ts';
import { type EmulatedAccount, startAccount } from './testing/emulated-account.ts';
import { manualPolicy } from './testing/policy.ts';

const moto = emulatorOrSkip('moto');
const large = 'x'.repeat(4_097);

(moto === null ? describe.skip : describe)('the downgrade of advanced parameters (moto)', () => {
  let aws: EmulatedAccount;
  let harness: AwsHarness;
  let raw: RawParameters;

  beforeAll(async () => {
    aws = await startAccount(moto!, manualPolicy({ 'env-cli': 'env-cli-test' }));
  });
  afterAll(() => aws.close());
  beforeEach(async () => {
    aws.proxy.reset();
    harness = new AwsHarness(aws);
    raw = new RawParameters(aws, `/${harness.prefix}/`);
    await harness.startLeader();
  });
  afterEach(async () => {
    await harness.close();
    await raw.close();
  });

  const name = (variable: string) => `/${harness.prefix}/shop/${variable}`;
  const deliver = async (variables: Record<string, string>) => {
    harness.cluster.write('shop', variables);
    await harness.settled();
  };
  const create = (variable: string, more: Partial<PutParameterRequest> = {}) =>
    raw.client.send(
      new PutParameterCommand({ Name: name(variable), Value: '1', Type: 'SecureString', Tier: 'Advanced', ...more }),
    );
  const contents = async () => {
    const lines = [];
    for (const [key, value] of await raw.all())
      lines.push(`${key.split('/').at(-1)} ${(await raw.describe(key)).settings.Tier} ${value.slice(0, 9)}`);
    return lines.toSorted();
  };
  /** Resolves when the first parameters are missing. */
  const beginDowngrade = async (over: Partial<MirrorDefinition> = {}) => {
    const { length } = harness.events;
    harness.defineStore('aws-ssm', { downgrade: 'on' }, over);
    await harness.until(() => harness.events.length > length);
  };
  const finish = () => harness.advance(1_500_000);

  test('a parameter whose value has shrunk stays advanced until the option is set, and a large one stays after that', async () => {
    harness.defineStore('aws-ssm');
    await deliver({ A: large, B: large, C: '3' });
    await deliver({ A: '1', B: large, C: '3' });
    await finish();
    expect(aws.proxy.operations('DeleteParameters')).toEqual([]);
    await beginDowngrade();
    expect(await contents()).toEqual(['A.env-cli-copy Standard 1', 'B Advanced xxxxxxxxx', 'C Standard 3']);
    await finish();
    await deliver({ A: '2', B: large, C: '3' });
    expect(await contents()).toEqual(['A Standard 2', 'B Advanced xxxxxxxxx', 'C Standard 3']);
    expect(harness.events.flatMap(({ drift = [] }) => drift)).toEqual([]);
  });

  test('a new leader restores an adopted parameter with its tags and settings, even without the option and with reported drift', async () => {
    await create('A', {
      KeyId: 'alias/shop',
      Description: 'of the shop',
      AllowedPattern: '^\\d$',
      Tags: [{ Key: 'team', Value: 'shop' }],
    });
    await create('B', {
      Policies: '[{"Type":"NoChangeNotification","Version":"1.0","Attributes":{"After":"20","Unit":"Days"}}]',
    });
    harness.defineStore('aws-ssm', {}, { onDrift: 'report' });
    await deliver({ A: '1', B: '1' });
    const before = await raw.describe(name('A'));
    await beginDowngrade({ onDrift: 'report' });
    harness.kill();
    harness.defineStore('aws-ssm', {}, { onDrift: 'report' });
    await harness.startLeader();
    await finish();
    expect(await contents()).toEqual(['A Standard 1', 'B Advanced 1']);
    expect(await raw.describe(name('A'))).toEqual({ ...before, settings: { ...before.settings, Tier: 'Standard' } });
  });

  test('changes while parameters are missing are delivered, and leave no copy', async () => {
    harness.defineStore('aws-ssm', { tier: 'advanced' });
    await deliver({ A: '1', B: '1', C: '1' });
    await beginDowngrade();
    await deliver({ A: '2', B: '1' });
    expect(await contents()).toEqual(['A Standard 2', 'B Standard 1']);
  });

  test('at most ten parameters of an environment are missing at once', async () => {
    harness.defineStore('aws-ssm', { tier: 'advanced' });
    await deliver(Object.fromEntries(Array.from({ length: 12 }, (_, at) => [`V${at}`, '1'])));
    await beginDowngrade();
    expect((await contents()).filter((line) => line.includes('copy'))).toHaveLength(10);
    await finish();
    expect((await contents()).filter((line) => /^V\d+ Standard 1$/.test(line))).toHaveLength(12);
  });

  test.each([1, 2, 3, 4])('the downgrade of a blob ends although the response to write %i is lost', async (lost) => {
    harness.defineStore('aws-ssm', { tier: 'advanced' }, { layout: 'blob' });
    await deliver({ A: '1' });
    aws.proxy.reset();
    aws.proxy.fate = (call) => ({ kind: aws.proxy.writes()[lost - 1] === call ? 'cut-after' : 'pass' });
    await beginDowngrade({ layout: 'blob' });
    await finish();
    expect(await contents()).toEqual(['shop Standard {"A":"1"}']);
  });

  /** Sets the option after the last write to `A`, by the clock of the store. */
  const downgradeAfterWrite = async () => {
    const { Parameter } = await raw.client.send(new GetParameterCommand({ Name: name('A') }));
    const { options } = awsDefinition('aws-ssm', 'per-variable', {
      account: aws.account,
      region: aws.region,
      prefix: harness.prefix,
      downgrade: 'on',
    });
    await beginDowngrade({ options: [...options, { key: upkeepOption, value: String(Parameter!.LastModifiedDate!.getTime()) }] });
  };

  test('a write after the option was set deletes no parameter', async () => {
    harness.defineStore('aws-ssm', { tier: 'advanced' });
    await deliver({ B: large });
    await deliver({ A: '1', B: large });
    await downgradeAfterWrite();
    await finish();
    await deliver({ A: '1', B: '2' });
    await finish();
    expect(await contents()).toEqual(['A Standard 1', 'B Advanced 2']);
  });

  test('a parameter returns as an advanced one if the standard tier has become full', async () => {
    harness.defineStore('aws-ssm', { tier: 'advanced' });
    await deliver({ A: '1' });
    await downgradeAfterWrite();
    aws.proxy.fate = ({ operation, body }) =>
      operation === 'PutParameter' && body['Tier'] !== 'Advanced'
        ? { kind: 'fail', status: 400, type: 'ParameterLimitExceeded', message: '' }
        : { kind: 'pass' };
    await finish();
    await deliver({ A: '2' });
    expect(await contents()).toEqual(['A Advanced 2']);
  });

  test('an account without space for a standard parameter loses no parameter', async () => {
    harness.defineStore('aws-ssm', { tier: 'advanced' });
    await deliver({ A: '1' });
    aws.proxy.fate = ({ operation }) =>
      operation === 'PutParameter'
        ? { kind: 'fail', status: 400, type: 'ParameterLimitExceeded', message: '' }
        : { kind: 'pass' };
    await beginDowngrade();
    await finish();
    expect(await contents()).toEqual(['A Advanced 1']);
    expect(harness.output()).toContain('it stays advanced, because the account has no space');
  });
});
