/** Tests mirrors to AWS Lambda with an emulator, behind a proxy that causes faults. */
import type { MirrorDefinition } from '@env-cli/mirroring';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { emulatorOrSkip, RunningEmulator } from '../../../../../test/support/aws-emulators.ts';
import { lambdaRules } from './lambda-rules.ts';
import type { AwsTestEndpoint } from './testing/aws-stores.ts';
import { FaultyProxy } from './testing/faulty-proxy.ts';
import { RawFunctions } from './testing/lambda-functions.ts';
import { manualPolicy } from './testing/policy.ts';
import { WorkloadHarness } from './testing/workload-harness.ts';

const ministack = emulatorOrSkip('ministack');
const secret = 's3cret-of-this-test';

describe('names of variables', () => {
  const cases = [
    ['A', 'at least two letters'],
    ['_HANDLER', 'at least two letters'],
    ['DB-URL', 'at least two letters'],
    ['AWS_REGION', 'reserves this name'],
    ['LAMBDA_TASK_ROOT', 'reserves this name'],
    ['AWS_LAMBDA_EXEC_WRAPPER', ''],
    ['TZ', ''],
  ] as const;
  test.each(cases)('%s', (name, problem) => {
    expect(lambdaRules.variableProblem(name, Buffer.from('1')) ?? 'accepted').toContain(problem || 'accepted');
  });
});

(ministack === null ? describe.skip : describe)('functions (ministack)', () => {
  let emulator: RunningEmulator;
  let proxy: FaultyProxy;
  let place: AwsTestEndpoint;
  let functions: RawFunctions;
  let harness: WorkloadHarness;

  beforeAll(async () => {
    emulator = await RunningEmulator.start(ministack!);
    proxy = await FaultyProxy.before(emulator.port);
    proxy.policy = manualPolicy({ 'shop-*': '*' });
    place = { account: emulator.account, region: 'eu-west-1', endpoint: proxy.endpoint };
  });
  afterAll(async () => {
    await proxy.close();
    await emulator.stop();
  });
  beforeEach(() => {
    proxy.reset();
    functions = new RawFunctions({ ...place, endpoint: emulator.endpoint });
  });
  afterEach(async () => {
    await harness.close();
    await functions.close();
  });

  const start = async (options: Readonly<Record<string, string>> = {}, more: Partial<MirrorDefinition> = {}) => {
    harness = new WorkloadHarness('aws-lambda', place, options, more);
    return harness.startLeader();
  };
  /** The version that callers use. */
  const liveVersion = async () => (await functions.configuration('shop', 'live')).Version;

  test.each(['', 'live'])('the status of a function says that its health was not checked, with the alias "%s"', async (alias) => {
    await functions.create('shop');
    await functions.publish('shop', 'live');
    await start({ alias });
    harness.cluster.write('shop', { TOKEN: '1' });
    await harness.settled();
    expect(harness.cluster.reports.at(-1)?.status).toMatchObject({
      state: 'SYNCED',
      reason: expect.stringContaining('health not checked'),
    });
  });

  test('a list names a function whose variables cannot be decrypted', async () => {
    const Functions = [
      { FunctionName: 'shop' },
      { FunctionName: 'sealed', Environment: { Error: { ErrorCode: 'AccessDeniedException' } } },
    ];
    proxy.fate = ({ operation }) =>
      operation === 'ListFunctions' ? { kind: 'rewrite', transform: () => JSON.stringify({ Functions }) } : { kind: 'pass' };
    await start();
    expect(await harness.obstacles()).toEqual({ sealed: expect.stringContaining('allow kms:Decrypt') });
  });

  /** Lets the update of a function fail, as Lambda reports it for a KMS key without permission. */
  const failUpdatesWith = (text: string) => {
    proxy.fate = ({ operation }) =>
      operation === 'GetFunctionConfiguration'
        ? {
            kind: 'rewrite',
            transform: (body) => {
              const found = JSON.parse(body);
              const isBad = found.Version === '$LATEST' && JSON.stringify(found.Environment?.Variables ?? {}).includes(text);
              const failure = { LastUpdateStatus: 'Failed', LastUpdateStatusReasonCode: 'KMSKeyAccessDenied' };
              return JSON.stringify(isBad ? { ...found, ...failure } : found);
            },
          }
        : { kind: 'pass' };
  };

  test('an update keeps the variables and all settings of other owners', async () => {
    await functions.create('shop', { PORT: '80' });
    const KMSKeyArn = `arn:aws:kms:eu-west-1:${emulator.account}:key/1`;
    await functions.update('shop', { KMSKeyArn, MemorySize: 512, Description: 'theirs' });
    await start();
    harness.cluster.write('shop', { DB_URL: 'postgres://db' });
    await harness.settled();
    expect(await functions.variables('shop')).toEqual({ PORT: '80', DB_URL: 'postgres://db' });
    expect(await functions.configuration('shop')).toMatchObject({ KMSKeyArn, MemorySize: 512, Description: 'theirs' });
    const [update] = proxy.calls.filter(({ operation }) => operation === 'UpdateFunctionConfiguration');
    expect(Object.keys(update!.body).toSorted()).toEqual(['Environment', 'KMSKeyArn', 'RevisionId']);
  });

  test('a change of another program between read and update is never lost', async () => {
    await functions.create('shop', { PORT: '80' });
    await start();
    let changed: Promise<void> | null = null;
    proxy.fate = ({ operation }) => {
      if (operation !== 'UpdateFunctionConfiguration' || changed !== null) return { kind: 'pass' };
      changed = functions.set('shop', { PORT: '8080' });
      return { kind: 'delay', until: changed };
    };
    harness.cluster.write('shop', { DB_URL: '1' });
    await harness.settled();
    expect(await functions.variables('shop')).toEqual({ PORT: '8080', DB_URL: '1' });
    expect(proxy.operations('UpdateFunctionConfiguration')).toHaveLength(2);
  });

  test('a throttled update and a lost response lead to one update with the new variables', async () => {
    await functions.create('shop');
    await start();
    const fates = [{ kind: 'throttle' }, { kind: 'cut-after' }] as const;
    let next = 0;
    proxy.fate = ({ operation }) => (operation === 'UpdateFunctionConfiguration' ? fates[next++] : null) ?? { kind: 'pass' };
    harness.cluster.write('shop', { DB_URL: '1' });
    await harness.settled();
    expect(await functions.variables('shop')).toEqual({ DB_URL: '1' });
    expect(proxy.operations('UpdateFunctionConfiguration')).toHaveLength(2);
  });

  test('all variables together are measured before an update, and a message never contains a value', async () => {
    await functions.create('shop', { PORT: '8'.repeat(2_000) });
    await start();
    harness.cluster.write('shop', { TOKEN: secret.repeat(100) });
    await harness.settled();
    expect(proxy.operations('UpdateFunctionConfiguration')).toEqual([]);
    expect(harness.output()).toMatch(/all variables of the function together would have 4\d{3} bytes, and Lambda accepts 4096/);
    expect(harness.output()).not.toContain(secret);
  });

  test('after a failed update the mirror restores the previous revision once, and never tries the failed one again', async () => {
    await functions.create('shop', { PORT: '80' });
    await start();
    harness.cluster.write('shop', { TOKEN: 'good' });
    await harness.settled();
    failUpdatesWith(secret);
    harness.cluster.write('shop', { TOKEN: secret });
    await harness.settled();
    await harness.advance(1_500_000);
    expect(await functions.variables('shop')).toEqual({ PORT: '80', TOKEN: 'good' });
    expect(proxy.operations('UpdateFunctionConfiguration')).toHaveLength(3);
    expect(harness.output()).toContain('did not become healthy with revision 2, and the mirror restored revision 1');
    expect(harness.output()).not.toContain(secret);
  });

  test('a failed change of another program causes no rollback', async () => {
    await functions.create('shop');
    await start();
    harness.cluster.write('shop', { TOKEN: 'good' });
    await harness.settled();
    await functions.update('shop', { MemorySize: 1_024 });
    failUpdatesWith('good');
    await harness.advance(1_500_000);
    expect(proxy.operations('UpdateFunctionConfiguration')).toHaveLength(1);
  });

  test('variables that Lambda cannot decrypt are never replaced', async () => {
    await functions.create('shop', { PORT: '80' });
    await start();
    proxy.fate = ({ operation }) => ({
      kind: 'rewrite',
      transform: (body) =>
        operation === 'GetFunctionConfiguration'
          ? JSON.stringify({
              ...JSON.parse(body),
              Environment: { Error: { ErrorCode: 'AccessDeniedException', Message: secret } },
            })
          : body,
    });
    harness.cluster.write('shop', { TOKEN: '1' });
    await harness.settled();
    expect(await functions.variables('shop')).toEqual({ PORT: '80' });
    expect(harness.output()).toContain('cannot be read (AccessDeniedException): allow kms:Decrypt');
    expect(harness.output()).not.toContain(secret);
  });

  describe('with an alias', () => {
    test('callers get new variables with a published version, and lose them after a withdrawal', async () => {
      await functions.create('shop', { PORT: '80' });
      await functions.publish('shop', 'live');
      await start({ alias: 'live' });
      harness.cluster.write('shop', { TOKEN: '1' });
      await harness.settled();
      expect(await functions.variables('shop', 'live')).toEqual({ PORT: '80', TOKEN: '1' });
      expect(await liveVersion()).toBe('2');
      await harness.advance(1_500_000);
      expect(await liveVersion()).toBe('2');
      harness.cluster.remove('shop');
      await harness.settled();
      expect(await functions.variables('shop', 'live')).toEqual({ PORT: '80' });
      expect((await functions.configuration('shop')).Environment?.Variables).toEqual({ PORT: '80' });
    });

    const interruptions = [
      // drift policy, interrupted call, its number
      ['report', 'PublishVersion', 1],
      ['report', 'UpdateAlias', 1],
      ['report', 'UpdateFunctionConfiguration', 2],
      ['import', 'PublishVersion', 1],
      ['import', 'UpdateFunctionConfiguration', 2],
    ] as const;
    test.each(interruptions)(
      'with the drift policy %s, a new leader completes a withdrawal that %s number %i interrupted',
      async (onDrift, interrupted, number) => {
        await functions.create('shop', { PORT: '80' });
        await functions.publish('shop', 'live');
        await start({ alias: 'live' }, { onDrift });
        harness.cluster.write('shop', { TOKEN: '1' });
        await harness.settled();
        proxy.reset();
        let isInterrupted = false;
        proxy.fate = ({ operation }) => {
          if (operation === interrupted && proxy.operations(interrupted).length === number) isInterrupted = true;
          return { kind: isInterrupted ? 'cut-before' : 'pass' };
        };
        harness.cluster.remove('shop');
        await harness.until(() => isInterrupted);
        harness.kill();
        proxy.reset();
        await harness.startLeader();
        await harness.settled();
        expect(await functions.variables('shop', 'live')).toEqual({ PORT: '80' });
        expect((await functions.configuration('shop')).Environment?.Variables).toEqual({ PORT: '80' });
      },
    );

    test('an environment that returns during its withdrawal is delivered again', async () => {
      await functions.create('shop', { PORT: '80' });
      await functions.publish('shop', 'live');
      await start({ alias: 'live' }, { onDrift: 'report' });
      harness.cluster.write('shop', { TOKEN: '1' });
      await harness.settled();
      proxy.reset();
      proxy.fate = ({ operation }) => ({ kind: operation === 'PublishVersion' ? 'cut-before' : 'pass' });
      harness.cluster.remove('shop');
      await harness.until(() => proxy.operations('PublishVersion').length > 0);
      harness.cluster.write('shop', { TOKEN: '1' });
      proxy.reset();
      await harness.settled();
      expect(await functions.variables('shop')).toEqual({ PORT: '80', TOKEN: '1' });
      expect(await functions.variables('shop', 'live')).toEqual({ PORT: '80', TOKEN: '1' });
    });

    test('after a withdrawal, a variable with the same name belongs to its new owner', async () => {
      await functions.create('shop');
      await functions.publish('shop', 'live');
      await start({ alias: 'live' });
      harness.cluster.write('shop', { TOKEN: '1' });
      await harness.settled();
      harness.cluster.remove('shop');
      await harness.settled();
      const published = await liveVersion();
      await functions.set('shop', { TOKEN: 'theirs' });
      harness.cluster.write('shop', { DB_URL: '1' });
      await harness.settled();
      expect(await liveVersion()).toBe(published);
      expect(harness.output()).toContain('publish a version, move the alias to it');
    });

    test('with references to secrets, callers restart after a secret has changed, and only then', async () => {
      await functions.create('shop', { PASSWORD: 'arn:of:the:secret' });
      await functions.publish('shop', 'live');
      await start({ alias: 'live', secrets_from: 'params' });
      harness.cluster.deliveries.set('params', 'delivered');
      for (const [PASSWORD, version] of [
        ['one', '2'],
        ['two', '3'],
      ] as const) {
        harness.cluster.write('shop', { PASSWORD });
        await harness.settled();
        await harness.advance(1_500_000);
        expect(await liveVersion()).toBe(version);
      }
      expect(await functions.variables('shop', 'live')).toEqual({ PASSWORD: 'arn:of:the:secret' });
    });

    test('a failed update never reaches the callers', async () => {
      await functions.create('shop');
      await functions.publish('shop', 'live');
      await start({ alias: 'live' });
      harness.cluster.write('shop', { TOKEN: 'good' });
      await harness.settled();
      failUpdatesWith('bad');
      harness.cluster.write('shop', { TOKEN: 'bad' });
      await harness.settled();
      expect(await liveVersion()).toBe('2');
      expect(await functions.variables('shop')).toEqual({ TOKEN: 'good' });
      expect(proxy.operations('UpdateAlias')).toHaveLength(1);
    });

    test('a version that does not start never reaches the callers', async () => {
      await functions.create('shop');
      await functions.publish('shop', 'live');
      await start({ alias: 'live' });
      const failure = { State: 'Failed', StateReasonCode: 'FunctionError' };
      proxy.fate = ({ operation }) => ({
        kind: 'rewrite',
        transform: (body) => (operation === 'PublishVersion' ? JSON.stringify({ ...JSON.parse(body), ...failure }) : body),
      });
      harness.cluster.write('shop', { TOKEN: 'bad' });
      await harness.settled();
      await harness.advance(1_500_000);
      expect(await liveVersion()).toBe('1');
      expect(await functions.variables('shop')).toEqual({});
      expect(proxy.operations('PublishVersion')).toHaveLength(1);
      expect(harness.output()).toContain('did not become healthy with revision 1');
    });

    test('the mirror never publishes a change that its owner has not published', async () => {
      await functions.create('shop', { PORT: '80' });
      await functions.publish('shop', 'live');
      await functions.update('shop', { MemorySize: 1_024 });
      await start({ alias: 'live' });
      harness.cluster.write('shop', { TOKEN: '1' });
      await harness.settled();
      expect(await liveVersion()).toBe('1');
      expect(proxy.operations('UpdateFunctionConfiguration', 'PublishVersion')).toEqual([]);
      expect(harness.output()).toContain('publish a version, move the alias to it');
    });

    test('an alias that does not exist is reported', async () => {
      await functions.create('shop');
      await start({ alias: 'live' });
      harness.cluster.write('shop', { TOKEN: '1' });
      await harness.settled();
      expect(harness.output()).toContain('the function shop has no alias live for a published version');
    });
  });
});
