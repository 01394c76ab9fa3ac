/** Tests mirrors to AWS with an emulator, behind a proxy that causes faults. */
import { DeleteSecretCommand, DescribeSecretCommand } from '@aws-sdk/client-secrets-manager';
import { targetsOverlap } from '@env-cli/mirroring';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import { awsDefinition } from './aws-target.ts';
import type { AwsStore } from './target-options.ts';
import { RawParameters, RawSecrets } from './testing/aws-stores.ts';
import { AwsHarness } from './testing/aws-harness.ts';
import { FaultyProxy } from './testing/faulty-proxy.ts';
import { manualPolicy } from './testing/policy.ts';
import type { SeenCall } from './testing/seen-call.ts';

const moto = emulatorOrSkip('moto');
const ministack = emulatorOrSkip('ministack');
const region = 'eu-west-1';

(moto === null ? describe.skip : describe)('Parameter Store (moto)', () => {
  let emulator: RunningEmulator;
  let proxy: FaultyProxy;
  let harness: AwsHarness;
  let parameters: RawParameters;

  beforeAll(async () => {
    emulator = await RunningEmulator.start(moto!);
    proxy = await FaultyProxy.before(emulator.port);
    proxy.policy = manualPolicy({ 'env-cli': 'env-cli-test' });
  });
  afterAll(async () => {
    await proxy.close();
    await emulator.stop();
  });
  beforeEach(() => {
    proxy.reset();
    harness = new AwsHarness({ account: emulator.account, region, endpoint: proxy.endpoint });
    parameters = new RawParameters({ account: emulator.account, region, endpoint: emulator.endpoint }, `/${harness.prefix}/`);
  });
  afterEach(async () => {
    await harness.close();
    await parameters.close();
  });

  const name = (key: string) => `/${harness.prefix}/${key}`;

  test('overlapping targets are refused', () => {
    const cases = [
      ['the same prefix', claimOf('/env-cli/'), claimOf('env-cli'), true],
      ['a prefix within the other', claimOf('/env-cli'), claimOf('/env-cli/payments/'), true],
      ['the whole account and one prefix', claimOf('/'), claimOf('/env-cli'), true],
      [
        'the same account by a role',
        claimOf('/a'),
        claimOf('/a', { role_arn: 'arn:aws:iam::123456789012:role/x', account: '' }),
        true,
      ],
      [
        'two prefixes, of which one is the start of the other but not its parent folder',
        claimOf('/env'),
        claimOf('/env-cli'),
        false,
      ],
      ['another region', claimOf('/a'), claimOf('/a', { region: 'us-east-1' }), false],
      ['another account', claimOf('/a'), claimOf('/a', { account: '210987654321' }), false],
      ['another store', claimOf('/a'), claimOf('a', {}, 'aws-secrets-manager'), false],
    ] as const;
    for (const [why, a, b, overlaps] of cases) expect([why, targetsOverlap(a, b)]).toEqual([why, overlaps]);
  });

  test('a foreign secret survives every operation', async () => {
    await parameters.put(name('shop/THEIRS'), 'theirs');
    await parameters.put(name('shop/BOTH'), 'theirs too');
    harness.defineStore('aws-ssm', {}, { deleteShareMaxPercent: 100 });
    const worker = await harness.startLeader();
    harness.cluster.write('shop', { OURS: '1', BOTH: 'ours' });
    await harness.settled();
    expect(worker.status(1, 'shop', null)?.status.variables).toMatchObject([{ variable: 'BOTH', state: 'BLOCKED_BY_POLICY' }]);
    harness.cluster.write('shop', { OURS: '2' });
    await harness.settled();
    harness.cluster.remove('shop');
    await harness.settled();
    harness.cluster.undefine(1);
    await harness.settled();
    await harness.advance(1_500_000);
    expect(Object.fromEntries(await parameters.all())).toEqual({
      [name('shop/THEIRS')]: 'theirs',
      [name('shop/BOTH')]: 'theirs too',
    });
  });

  test('a source error causes no deletion', async () => {
    harness.defineStore('aws-ssm', {}, { deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1', B: '2' });
    await harness.settled();
    const before = await parameters.all();
    harness.cluster.unreadable.set('shop', { problem: 'a sealed value cannot be opened', refusals: [] });
    harness.cluster.write('shop', {});
    await harness.settled();
    await harness.advance(1_500_000);
    expect(await parameters.all()).toEqual(before);
    expect(proxy.operations('DeleteParameters', 'DeleteParameter')).toEqual([]);
  });

  describe('empty values', () => {
    test('an empty value is refused before a call, its key is kept, and the status names the variable', async () => {
      harness.defineStore('aws-ssm');
      const worker = await harness.startLeader();
      harness.cluster.write('shop', { A: '1', B: 'full' });
      await harness.settled();
      proxy.reset();
      harness.cluster.write('shop', { A: '2', B: '' });
      await harness.settled();
      expect(proxy.writes().filter(({ key }) => key === name('shop/B'))).toEqual([]);
      expect(Object.fromEntries(await parameters.all())).toEqual({ [name('shop/A')]: '2', [name('shop/B')]: 'full' });
      expect(worker.status(1, 'shop', null)?.status.variables).toEqual([
        { variable: 'B', state: 'BLOCKED_BY_POLICY', reason: expect.stringContaining('does not accept an empty value') },
      ]);
      expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
    });

    test('an empty value can be skipped: the environment counts as delivered, and the status names the variable', async () => {
      harness.defineStore('aws-ssm', { empty_values: 'skip' });
      await harness.startLeader();
      harness.cluster.write('shop', { A: '1', B: '' });
      await harness.settled();
      expect(Object.fromEntries(await parameters.all())).toEqual({ [name('shop/A')]: '1' });
      expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
      expect(harness.cluster.reports.at(-1)).toMatchObject({
        kind: 'delivered',
        status: { state: 'SYNCED', variables: [{ variable: 'B', state: 'BLOCKED_BY_POLICY' }] },
      });
    });

    test('an empty value can be replaced by a configured value', async () => {
      harness.defineStore('aws-ssm', { empty_values: 'replace', empty_replacement: '(empty)' });
      await harness.startLeader();
      harness.cluster.write('shop', { A: '' });
      await harness.settled();
      expect(Object.fromEntries(await parameters.all())).toEqual({ [name('shop/A')]: '(empty)' });
    });

    test('an empty value is valid in the layout blob', async () => {
      harness.defineStore('aws-ssm', {}, { layout: 'blob' });
      await harness.startLeader();
      harness.cluster.write('shop', { A: '', B: 'x {{ y }}' });
      await harness.settled();
      const [text = ''] = (await parameters.all()).values();
      expect(JSON.parse(text)).toEqual({ A: '', B: 'x {{ y }}' });
      expect(text).not.toContain('{{');
    });
  });

  test('two variables with the same name at the target are refused', async () => {
    harness.defineStore('aws-ssm', { name_template: '{environment}/{variable:kebab}' });
    const worker = await harness.startLeader();
    harness.cluster.write('shop', { DB_URL: 'one', 'DB.URL': 'another', PORT: '1' });
    await harness.settled();
    expect(Object.fromEntries(await parameters.all())).toEqual({ [name('shop/port')]: '1' });
    expect(worker.status(1, 'shop', null)?.status.variables.map(({ variable, reason }) => [variable, reason])).toEqual([
      ['DB.URL', 'DB.URL and DB_URL have the same name at the target: rename all but one'],
      ['DB_URL', 'DB.URL and DB_URL have the same name at the target: rename all but one'],
    ]);
  });

  test('44 keys are written at less than 3 calls per second, although the leader fails', async () => {
    const quota = new Quota(3, () => harness.host.nowMs());
    proxy.fate = ({ operation }) =>
      operation !== 'PutParameter' || quota.take() ? { kind: 'pass' } : { kind: 'throttle', retryAfterSeconds: 1 };
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    const variables = Object.fromEntries(Array.from({ length: 44 }, (_, i) => [`KEY_${i}`, `${i}`]));
    const beganMs = harness.host.nowMs();
    harness.cluster.write('shop', variables);
    await harness.until(() => proxy.operations('PutParameter').length === 20);
    harness.kill();
    await harness.startLeader();
    await harness.settled();
    const found = await parameters.parameters();
    expect(Object.fromEntries(found.map(({ Name, Value }) => [Name, Value]))).toEqual(
      Object.fromEntries(Object.entries(variables).map(([key, value]) => [name(`shop/${key}`), value])),
    );
    // No key was written twice, and the mirror never exceeded the rate of the store.
    expect(found.every(({ Version }) => Version === 1)).toBe(true);
    expect(quota.refused).toBe(0);
    expect(harness.host.nowMs() - beganMs).toBeGreaterThan(13_000);
  });

  test('a target that throttles more than documented still gets all values', async () => {
    const quota = new Quota(0.5, () => harness.host.nowMs());
    proxy.fate = ({ operation }) => (operation !== 'PutParameter' || quota.take() ? { kind: 'pass' } : { kind: 'throttle' });
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`KEY_${i}`, `${i}`])));
    await harness.settled();
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    expect((await parameters.all()).size).toBe(12);
    expect(quota.refused).toBeGreaterThan(0);
    expect(quota.refused).toBeLessThan(40);
  });

  test('the mirror waits for the time in Retry-After', async () => {
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    let throttled = false;
    proxy.fate = ({ operation }) => {
      if (operation !== 'PutParameter' || throttled) return { kind: 'pass' };
      throttled = true;
      return { kind: 'throttle', retryAfterSeconds: 30 };
    };
    const beganMs = harness.host.nowMs();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(harness.host.nowMs() - beganMs).toBeGreaterThanOrEqual(30_000);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('the status lists every key after a partial failure', async () => {
    const value = 'hunter2-hunter2';
    const refused = {
      kind: 'fail',
      status: 400,
      type: 'ValidationException',
      message: `1 validation error: Value '${value}' failed`,
    } as const;
    proxy.fate = ({ operation, key }) => (operation === 'PutParameter' && /B|D$/.test(key) ? refused : { kind: 'pass' });
    harness.defineStore('aws-ssm', {}, { deleteShareMaxPercent: 100 });
    const worker = await harness.startLeader();
    harness.cluster.write('shop', { A: value, B: value, C: value, D: value });
    await harness.settled();
    expect(Object.keys(Object.fromEntries(await parameters.all())).toSorted()).toEqual([name('shop/A'), name('shop/C')]);
    const status = worker.status(1, 'shop', null)?.status;
    expect(status?.variables.map(({ variable, state }) => [variable, state])).toEqual([
      ['B', 'TARGET_ERROR'],
      ['D', 'TARGET_ERROR'],
    ]);
    expect(status?.others).toEqual({ state: 'SYNCED', reason: '' });
    expect(harness.output() + JSON.stringify(status)).not.toContain(value);
    expect(status?.reason).toContain('ValidationException');
  });

  test('a promotion keeps environment-specific values', async () => {
    await parameters.put(name('prod/HAND_MADE'), 'only here');
    harness.defineStore('aws-ssm', {}, { deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('staging', { IMAGE: 'v2', DB_URL: 'postgres://staging' });
    harness.cluster.write('prod', { IMAGE: 'v1', DB_URL: 'postgres://prod' });
    await harness.settled();
    proxy.reset();
    harness.cluster.write('prod', { IMAGE: 'v2', DB_URL: 'postgres://prod' });
    await harness.settled();
    expect(Object.fromEntries(await parameters.all())).toEqual({
      [name('prod/HAND_MADE')]: 'only here',
      [name('prod/IMAGE')]: 'v2',
      [name('prod/DB_URL')]: 'postgres://prod',
      [name('staging/IMAGE')]: 'v2',
      [name('staging/DB_URL')]: 'postgres://staging',
    });
    expect(new Set(proxy.writes().map(({ key }) => key))).toEqual(new Set([name('prod/IMAGE')]));
  });

  test('an unchanged revision causes no write call', async () => {
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1', B: '2' });
    await harness.settled();
    proxy.reset();
    harness.cluster.write('shop', { A: '1', B: '2' });
    await harness.settled();
    await harness.advance(1_500_000);
    harness.kill();
    await harness.startLeader();
    await harness.advance(1_500_000);
    expect(proxy.writes()).toEqual([]);
    expect(proxy.calls.length).toBeGreaterThan(0);
  });

  test('a write whose response was lost is not repeated', async () => {
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    let cut = 0;
    proxy.fate = ({ operation }) => (operation === 'PutParameter' && cut++ === 0 ? { kind: 'cut-after' } : { kind: 'pass' });
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect((await parameters.parameters()).map(({ Value, Version }) => [Value, Version])).toEqual([['2', 2]]);
    expect(harness.events.map(({ outcome }) => outcome)).toContain('retry');
  });

  test('a call that hangs is aborted at its time limit and repeated', async () => {
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    const end = Promise.withResolvers<void>();
    let hung = false;
    proxy.fate = ({ operation }) => {
      if (operation !== 'PutParameter' || hung) return { kind: 'pass' };
      hung = true;
      return { kind: 'delay', until: end.promise };
    };
    harness.cluster.write('shop', { A: '1' });
    // The test clock stops during calls, so the test advances it past the time limit of this call.
    const settled = harness.settled();
    await until(() => hung);
    await harness.host.advance(15_001);
    await settled;
    end.resolve();
    expect(harness.events.find(({ outcome }) => outcome === 'retry')?.status.reason).toContain('did not respond within 15000 ms');
    expect(Object.values(Object.fromEntries(await parameters.all()))).toEqual(['1']);
  });

  test('a key becomes a dead letter after the last attempt, and a retry delivers it', async () => {
    proxy.fate = ({ operation, key }) =>
      operation === 'PutParameter' && key.endsWith('B')
        ? { kind: 'fail', status: 503, type: 'ServiceUnavailable', message: 'later' }
        : { kind: 'pass' };
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1', B: '2' });
    await harness.settled();
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
    expect(harness.cluster.reports.at(-1)?.status.variables).toMatchObject([{ variable: 'B', state: 'TARGET_ERROR' }]);
    proxy.reset();
    harness.defineStore('aws-ssm');
    await harness.settled();
    expect(proxy.writes().map(({ key }) => key)).toEqual([name('shop/B')]);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
  });

  test('credentials of another account write nothing', async () => {
    const other = new AwsHarness({ account: '999999999999', region, endpoint: proxy.endpoint });
    other.defineStore('aws-ssm');
    const worker = await other.startLeader();
    other.cluster.write('shop', { A: '1' });
    await other.settled();
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('the credentials belong to account 123456789012');
    expect(proxy.writes()).toEqual([]);
    await other.close();
  });

  test('a mirror assumes its role with the external ID and the session name, and uses its credentials', async () => {
    harness.defineStore('aws-ssm', {
      account: '222222222222',
      role_arn: 'arn:aws:iam::222222222222:role/env-cli',
      external_id: 'agreed-on',
      session_name: 'mirror-of-shop',
    });
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    const assumed = proxy.calls.filter(({ body }) => body['Action'] === 'AssumeRole');
    expect(assumed[0]?.body).toMatchObject({
      RoleArn: 'arn:aws:iam::222222222222:role/env-cli',
      RoleSessionName: 'mirror-of-shop',
      ExternalId: 'agreed-on',
      DurationSeconds: '3600',
    });
    // The parameters are in the other account, so the own account has none.
    expect((await parameters.all()).size).toBe(0);
  });

  test('all calls share the credentials of a role until shortly before they expire', async () => {
    harness.defineStore('aws-ssm', { account: '222222222222', role_arn: 'arn:aws:iam::222222222222:role/env-cli' });
    await harness.startLeader();
    for (const value of ['1', '2', '3']) {
      harness.cluster.write('shop', { A: value });
      await harness.settled();
    }
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    expect(proxy.calls.filter(({ body }) => body['Action'] === 'AssumeRole')).toHaveLength(1);
  });

  test('a member whose clock is an hour slow uses the time of AWS', async () => {
    proxy.clockAheadMs = 3_600_000;
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    expect(Object.values(Object.fromEntries(await parameters.all()))).toEqual(['1']);
    expect(harness.events.some(({ status }) => status.reason.includes('the clock of this member is wrong'))).toBe(true);
  });

  test('a value above 4,096 bytes makes the parameter advanced, and it stays advanced', async () => {
    harness.defineStore('aws-ssm');
    await harness.startLeader();
    harness.cluster.write('shop', { A: 'x'.repeat(4_097), B: 'y'.repeat(4_096) });
    await harness.settled();
    harness.cluster.write('shop', { A: 'small', B: 'y' });
    await harness.settled();
    const tiers = proxy.calls
      .filter(({ operation }) => operation === 'PutParameter')
      .map(({ key, body }) => `${key.at(-1)} ${String(body['Tier'])}`);
    expect(tiers.toSorted((a, b) => (a < b ? -1 : 1))).toEqual(['A Advanced', 'A Advanced', 'B Standard', 'B Standard']);
  });
});

(ministack === null ? describe.skip : describe)('Secrets Manager (ministack, which moves staging labels correctly)', () => {
  let emulator: RunningEmulator;
  let proxy: FaultyProxy;
  let harness: AwsHarness;
  let secrets: RawSecrets;

  beforeAll(async () => {
    emulator = await RunningEmulator.start(ministack!);
    proxy = await FaultyProxy.before(emulator.port);
    proxy.policy = manualPolicy({ 'env-cli': 'env-cli-test' });
  });
  afterAll(async () => {
    await proxy.close();
    await emulator.stop();
  });
  beforeEach(() => {
    proxy.reset();
    harness = new AwsHarness({ account: emulator.account, region, endpoint: proxy.endpoint });
    secrets = new RawSecrets({ account: emulator.account, region, endpoint: emulator.endpoint }, `${harness.prefix}/`);
  });
  afterEach(async () => {
    await harness.close();
    await secrets.close();
  });

  const name = (key: string) => `${harness.prefix}/${key}`;

  test('a soft-deleted secret of the mirror is restored when it is wanted again', async () => {
    harness.defineStore('aws-secrets-manager', { recovery_days: '7' }, { deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('shop', { A: '1', B: '2' });
    await harness.settled();
    harness.cluster.write('shop', { B: '2' });
    await harness.settled();
    expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/B')]: '2' });
    const deletion = proxy.calls.find(({ operation }) => operation === 'DeleteSecret');
    expect(deletion?.body).toMatchObject({ RecoveryWindowInDays: 7 });
    proxy.reset();
    harness.cluster.write('shop', { A: 'back', B: '2' });
    await harness.settled();
    expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'back', [name('shop/B')]: '2' });
    expect(proxy.operations('RestoreSecret', 'CreateSecret')).toEqual(['RestoreSecret']);
  });

  test('a secret of the mirror that an operator deleted is not restored', async () => {
    harness.defineStore('aws-secrets-manager');
    const worker = await harness.startLeader();
    harness.cluster.write('shop', { A: 'leaked' });
    await harness.settled();
    await secrets.client.send(new DeleteSecretCommand({ SecretId: name('shop/A'), RecoveryWindowInDays: 7 }));
    proxy.reset();
    await harness.advance(1_500_000);
    harness.cluster.write('shop', { A: 'new' });
    await harness.settled();
    expect(proxy.writes()).toEqual([]);
    expect(worker.status(1, 'shop', null)?.status).toMatchObject({
      state: 'BLOCKED_BY_POLICY',
      reason: expect.stringContaining('another program deleted it'),
    });
  });

  test('a soft-deleted secret of another program is not restored', async () => {
    await secrets.put(name('shop/A'), 'theirs');
    await secrets.client.send(
      new DeleteSecretCommand({
        SecretId: name('shop/A'),
        RecoveryWindowInDays: 7,
      }),
    );
    harness.defineStore('aws-secrets-manager');
    const worker = await harness.startLeader();
    harness.cluster.write('shop', { A: 'ours' });
    await harness.settled();
    expect(proxy.writes()).toEqual([]);
    expect(worker.status(1, 'shop', null)?.status.reason).toContain('another program deleted it');
    const found = await secrets.client.send(new DescribeSecretCommand({ SecretId: name('shop/A') }));
    expect(found.DeletedDate).toBeDefined();
  });

  test('a name that ends like an ARN, with a hyphen and six characters, is valid', async () => {
    harness.defineStore('aws-secrets-manager', {}, { layout: 'blob', deleteShareMaxPercent: 100 });
    await harness.startLeader();
    harness.cluster.write('web', { A: 'of web' });
    harness.cluster.write('web-server', { A: 'of web-server' });
    await harness.settled();
    harness.cluster.write('web-server', { A: 'changed' });
    await harness.settled();
    expect(Object.fromEntries(await secrets.all())).toEqual({
      [name('web')]: '{"A":"of web"}',
      [name('web-server')]: '{"A":"changed"}',
    });
    harness.cluster.remove('web-server');
    await harness.settled();
    expect([...(await secrets.all()).keys()]).toEqual([name('web')]);
  });

  /** The value of the variable A in the only secret. */
  async function newest(): Promise<unknown> {
    return JSON.parse([...(await secrets.all()).values()][0]!).A;
  }

  test('a secret is written 20 times without delay, then once in 10 minutes with the newest value', async () => {
    harness.defineStore('aws-secrets-manager', {}, { layout: 'blob' });
    const worker = await harness.startLeader();
    for (let i = 1; i <= 20; i++) {
      harness.cluster.write('shop', { A: String(i) });
      await harness.settled();
    }
    expect(await newest()).toBe('20');
    for (const value of ['21', '22']) {
      harness.cluster.write('shop', { A: value });
      await harness.advance(1_000);
    }
    expect(await newest()).toBe('20');
    expect(worker.status(1, 'shop', 'deliver')?.status).toMatchObject({
      state: 'PENDING',
      reason: expect.stringContaining(
        'the key was written 20 times without a pause, and can now be written once in 600 s on average',
      ),
    });
    await harness.advance(600_000);
    expect(await newest()).toBe('22');
    expect(proxy.operations('CreateSecret', 'PutSecretValue').length).toBe(21);
  });

  test('a mirror without a write interval writes every change of a secret', async () => {
    harness.defineStore('aws-secrets-manager', { write_interval_ms: '0' }, { layout: 'blob' });
    await harness.startLeader();
    for (let i = 1; i <= 23; i++) {
      harness.cluster.write('shop', { A: String(i) });
      await harness.settled();
    }
    expect(proxy.operations('CreateSecret', 'PutSecretValue').length).toBe(23);
  });

  test('a rollback moves the staging label to the previous version and creates none', async () => {
    harness.defineStore('aws-secrets-manager');
    await harness.startLeader();
    for (const value of ['one', 'two']) {
      harness.cluster.write('shop', { A: value });
      await harness.settled();
    }
    proxy.reset();
    harness.cluster.write('shop', { A: 'one' });
    await harness.settled();
    expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'one' });
    expect(proxy.writes().map(({ operation }) => operation)).toEqual(['TagResource', 'UpdateSecretVersionStage']);
    const moved = proxy.calls.find(({ operation }) => operation === 'UpdateSecretVersionStage');
    expect(moved?.body['RemoveFromVersionId']).toBeDefined();
  });

  test('a version of another program is replaced by moving the staging label, because AWS ignores a repeated write', async () => {
    harness.defineStore('aws-secrets-manager');
    await harness.startLeader();
    harness.cluster.write('shop', { A: 'first' });
    await harness.settled();
    harness.cluster.write('shop', { A: 'ours' });
    await harness.settled();
    await secrets.put(name('shop/A'), 'theirs');
    proxy.reset();
    await harness.advance(1_500_000);
    expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'ours' });
    expect(proxy.operations('PutSecretValue', 'UpdateSecretVersionStage')).toEqual(['UpdateSecretVersionStage']);
  });

  describe('a secret whose mirrored version has no staging label after two changes by another program', () => {
    beforeEach(async () => {
      harness.defineStore('aws-secrets-manager');
      await harness.startLeader();
      // Unlike AWS, the emulator does not use the request token as the ID of the first version.
      for (const value of ['first', 'ours']) {
        harness.cluster.write('shop', { A: value });
        await harness.settled();
      }
      await secrets.put(name('shop/A'), 'theirs');
      await secrets.put(name('shop/A'), 'theirs again');
      proxy.reset();
    });

    test('the mirror finds its version by ID and makes it current again', async () => {
      await harness.advance(1_500_000);
      expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'ours' });
      expect(proxy.operations('PutSecretValue', 'UpdateSecretVersionStage')).toEqual(['UpdateSecretVersionStage']);
    });

    test('a write that AWS ignores is not reported as delivered', async () => {
      let hidden = false;
      proxy.fate = ({ operation }) => {
        if (operation !== 'GetSecretValue' || hidden) return { kind: 'pass' };
        hidden = true;
        return { kind: 'fail', status: 400, type: 'ResourceNotFoundException', message: 'not replicated yet' };
      };
      await harness.advance(1_500_000);
      expect(proxy.operations('PutSecretValue', 'UpdateSecretVersionStage')).toEqual([
        'PutSecretValue',
        'UpdateSecretVersionStage',
      ]);
      expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'ours' });
    });

    test('the mirror writes again if another program moved the label first', async () => {
      let raced = false;
      proxy.fate = ({ operation }) => {
        if (operation !== 'UpdateSecretVersionStage' || raced) return { kind: 'pass' };
        raced = true;
        return { kind: 'delay', until: secrets.put(name('shop/A'), 'theirs once more') };
      };
      await harness.advance(1_500_000);
      expect(raced).toBe(true);
      expect(Object.fromEntries(await secrets.all())).toEqual({ [name('shop/A')]: 'ours' });
      expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
    });
  });
});

(moto === null ? describe.skip : describe)('Secrets Manager (moto, which handles request tokens correctly)', () => {
  test('a write has the same token at every attempt, so a lost response causes no second version', async () => {
    const emulator = await RunningEmulator.start(moto!);
    const proxy = await FaultyProxy.before(emulator.port);
    const harness = new AwsHarness({ account: emulator.account, region, endpoint: proxy.endpoint });
    try {
      harness.defineStore('aws-secrets-manager');
      await harness.startLeader();
      harness.cluster.write('shop', { A: '1' });
      await harness.settled();
      let cut = 0;
      proxy.fate = (call) => (isPut(call) && cut++ === 0 ? { kind: 'cut-before' } : { kind: 'pass' });
      harness.cluster.write('shop', { A: '2' });
      await harness.settled();
      const tokens = proxy.calls.filter(isPut).map(({ body }) => String(body['ClientRequestToken']));
      expect(tokens).toHaveLength(2);
      expect(new Set(tokens).size).toBe(1);
      expect(tokens[0]).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-5[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
      const reader = new RawSecrets({ account: emulator.account, region, endpoint: proxy.endpoint }, '');
      const found = await reader.client.send(new DescribeSecretCommand({ SecretId: `${harness.prefix}/shop/A` }));
      expect(Object.keys(found.VersionIdsToStages ?? {})).toHaveLength(2);
      expect(found.VersionIdsToStages?.[tokens[0]!]).toEqual(['AWSCURRENT']);
      reader.client.destroy();
    } finally {
      await harness.close();
      await proxy.close();
      await emulator.stop();
    }
  });
});

/** The target key of a mirror with this prefix. */
function claimOf(prefix: string, over: Readonly<Record<string, string>> = {}, store: AwsStore = 'aws-ssm'): string {
  return awsDefinition(store, 'per-variable', { account: '123456789012', region, prefix, ...over }).targetKey;
}

function isPut({ operation }: SeenCall): boolean {
  return operation === 'PutSecretValue';
}

/** Simulates a quota of AWS: a number of calls per second, and a burst of the same size. */
class Quota {
  refused = 0;
  readonly #perSecond: number;
  readonly #nowMs: () => number;
  #left: number;
  #atMs: number;

  constructor(perSecond: number, nowMs: () => number) {
    this.#perSecond = perSecond;
    this.#nowMs = nowMs;
    this.#left = Math.max(1, perSecond);
    this.#atMs = nowMs();
  }

  take(): boolean {
    const now = this.#nowMs();
    this.#left = Math.min(Math.max(1, this.#perSecond), this.#left + ((now - this.#atMs) / 1000) * this.#perSecond);
    this.#atMs = now;
    if (this.#left < 0.999) {
      this.refused++;
      return false;
    }
    this.#left--;
    return true;
  }
}
