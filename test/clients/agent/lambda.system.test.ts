import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { formatConnection } from '@env-cli/connections';
import { until } from '@env-cli/support/testing';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { type Program, runProgram } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { addConsumer, type Consumer, secret } from './consumer.ts';
import { FakeLambda } from './fake-lambda.ts';

describeWhere('the Lambda layer with a contract fake of AWS', linuxMissing, () => {
  let cluster: Cluster;
  let layer: string;
  let lambda: FakeLambda;
  let env: Record<string, string>;

  async function coldStart(consumer: Consumer, others: Readonly<Record<string, string>> = {}): Promise<Program> {
    env = {
      ...(await lambda.start()),
      ...consumer.user.env,
      // The layer contains the CA.
      ENV_CLI_CA: '',
      ENV_CLI_ENVIRONMENTS: consumer.grant.environments,
      ENV_CLI_AGENT_PORT: String((await freePorts(1))[0]),
      ENV_CLI_FALLBACK_PREFIX: '/env-cli',
      ENV_CLI_TIMEOUT: '30s',
      ...others,
    };
    const extension = new User({ env }).start([join(layer, 'extensions/env-cli')]);
    await until(() => lambda.isRegistered);
    return extension;
  }

  const get = (password = 'session'): Promise<Response> =>
    fetch(`http://127.0.0.1:${env['ENV_CLI_AGENT_PORT']}/v1/environments/${env['ENV_CLI_ENVIRONMENTS']}?variable=LEVEL`, {
      headers: { 'X-Env-Cli-Agent': password },
    });
  const level = async (): Promise<string> => await (await get()).text();

  async function invoke(timeoutMs?: number): Promise<void> {
    await until(() => lambda.isIdle);
    lambda.send('INVOKE', timeoutMs);
    await until(() => lambda.isIdle);
  }

  async function wrapped(): Promise<[number, string]> {
    const runtime = new User({ env }).start([join(layer, 'env-cli/wrapper'), 'printenv', 'KEY']);
    return [await runtime.exited, runtime.output];
  }

  beforeAll(async () => {
    cluster = await useCluster({ access: true });
    const flags = ['--no-zip', '--out', cluster.folder, '--ca', cluster.pem('ca')];
    layer = (await runProgram([process.execPath, 'tools/packages/pack-lambda.mjs', ...flags])).stdout.trim();
  });
  beforeEach(() => {
    lambda = closedAtEnd(new FakeLambda());
  });

  test('a function with a token from STS starts with its variables, and keeps them within the TTL', async () => {
    const consumer = await addConsumer(cluster, 'shop/a');
    lambda.identityToken = consumer.user.env['ENV_CLI_TOKEN']!;
    const extension = await coldStart(consumer, {
      ENV_CLI_TOKEN: '',
      ENV_CLI_AWS_AUDIENCE: 'env-cli',
      ENV_CLI_TTL: '1h',
      NODE_OPTIONS: '--require=./of-the-function',
    });
    expect(await wrapped()).toEqual([0, `${secret}\n`]);
    expect((await get('true')).status).toBe(403);
    await cluster.client.environments.set('shop/a', { LEVEL: 'debug' });
    await invoke();
    expect(await level()).toBe('info');
    lambda.send('SHUTDOWN');
    expect(await extension.exited).toBe(0);
    expect(extension.output).not.toContain('second line');
  });

  test('a function starts with a connection and its identity, although the layer contains a CA', async () => {
    const consumer = await addConsumer(cluster, 'shop/identity');
    lambda.identityToken = consumer.user.env['ENV_CLI_TOKEN']!;
    const trust = { tls: true, ca: readFileSync(consumer.user.env['ENV_CLI_CA']!, 'utf8'), systemCas: false };
    const line = formatConnection({ ...trust, endpoints: [cluster.addresses], urls: [], namespace: 'default', token: '' });
    await coldStart({ ...consumer, user: new User({ env: { ENV_CLI_CONNECTION: line, ENV_CLI_IDENTITY: 'aws' } }) });
    expect(await wrapped()).toEqual([0, `${secret}\n`]);
  });

  test('an old value is returned during its refresh, and the mirror replaces neither values nor a revocation', async () => {
    const consumer = await addConsumer(cluster, 'shop/b');
    lambda.parameters.set('/env-cli/shop/b', '{"LEVEL":"mirrored"}');
    await coldStart(consumer, { ENV_CLI_TTL: '0s' });
    await cluster.client.environments.set('shop/b', { LEVEL: 'debug', UID: '7' });
    cluster.processes.signal(1, 'SIGSTOP');
    await invoke(1000);
    lambda.send('INVOKE');
    expect([await level(), lambda.isIdle]).toEqual(['info', false]);
    cluster.processes.signal(1, 'SIGCONT');
    await until(() => lambda.isIdle);
    expect(await level()).toBe('debug');
    expect(await wrapped()).toEqual([0, expect.stringContaining('UID is reserved')]);

    await cluster.client.access.change([{ revoke: consumer.grant }]);
    await invoke();
    cluster.processes.signal(1, 'SIGSTOP');
    await invoke(1000);
    cluster.processes.signal(1, 'SIGCONT');
    expect((await get()).status).toBe(403);
    expect(await wrapped()).toEqual([1, expect.stringContaining('cannot set the variables of shop/b')]);
  });

  test('on a managed instance the extension refreshes by a timer, and the wrapper can refuse variables that load code', async () => {
    const extension = await coldStart(await addConsumer(cluster, 'shop/m'), {
      AWS_LAMBDA_INITIALIZATION_TYPE: 'lambda-managed-instances',
      ENV_CLI_TTL: '0s',
      ENV_CLI_REFUSE_CODE_VARIABLES: 'true',
      ENV_CLI_ALLOW_CODE_VARIABLES: 'RUBYOPT',
    });
    expect(lambda.events).toEqual(['SHUTDOWN']);
    await cluster.client.environments.set('shop/m', { LEVEL: 'debug', RUBYOPT: '-w', NODE_OPTIONS: '--inspect' });
    await extension.waitFor('shop/m sets NODE_OPTIONS, ');
    expect(await level()).toBe('debug');
    expect(await wrapped()).toEqual([1, expect.stringContaining('ENV_CLI_ALLOW_CODE_VARIABLES=RUBYOPT,NODE_OPTIONS')]);
  });

  test('a cold start with a deleted token fails, although the mirror has the values', async () => {
    const consumer = await addConsumer(cluster, 'shop/c');
    lambda.parameters.set('/env-cli/shop/c', '{"LEVEL":"mirrored"}');
    await cluster.client.identities.deleteToken(consumer.tokenId);
    expect(await (await coldStart(consumer)).exited).toBe(1);
    expect(lambda.startError).toContain('cannot read shop/c');
  });

  test('a cold start without the cluster uses the mirror, and a damaged parameter is neither used nor logged', async () => {
    const consumer = await addConsumer(cluster, 'shop/d');
    lambda.parameters.set('/env-cli/shop/d', JSON.stringify({ KEY: secret, LEVEL: 'mirrored' }));
    await cluster.processes.end(1);
    // The extension tries the cluster for this whole time.
    const extension = await coldStart(consumer, { ENV_CLI_TTL: '0s', ENV_CLI_TIMEOUT: '5s' });
    expect(await wrapped()).toEqual([0, `${secret}\n`]);
    expect((await get()).headers.get('x-env-cli-source')).toBe('mirror');
    lambda.parameters.set('/env-cli/shop/d', 'hunter2');
    await until(async () => {
      await invoke(1000);
      return extension.output.includes('--layout blob');
    });
    expect(extension.output).not.toContain('hunter2');
    expect(await level()).toBe('mirrored');
  });
});
