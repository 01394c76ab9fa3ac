import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { describeWhere, rootMissing } from '../support/capability.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { emulator, RunningEmulator } from '../support/aws-emulators.ts';
import { buildGo } from '../support/go-build.ts';
import { GuardedCluster, secret, type Consumer, type Started } from './guarded-cluster.ts';

jest.setTimeout(15 * 60_000);
const source = resolve('test/agent/lambda-emulator');

describeWhere("the Lambda layer in AWS's runtime interface emulator", rootMissing, () => {
  let world: GuardedCluster;
  let aws: RunningEmulator;
  let program: string;
  let instance: Started;
  let consumer: Consumer;

  /** Returns a function that invokes a new instance. */
  async function coldStart(env: Readonly<Record<string, string>>): Promise<() => Promise<Response>> {
    await world.killClients();
    const [invokePort, apiPort, agentPort] = await freePorts(3);
    const addresses = [
      `--runtime-interface-emulator-address=127.0.0.1:${invokePort}`,
      `--runtime-api-address=127.0.0.1:${apiPort}`,
    ];
    // The emulator reads /opt/extensions. Only its own processes see this mount, and they all end with it.
    const isolated = [
      'unshare',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      `mount --bind opt /opt && ${'AWS_LAMBDA_MAX_CONCURRENCY' in env ? 'mount -t tmpfs none /var && mkdir /var/task && ' : ''}exec "$@"`,
      'sh',
    ];
    // At AWS, the runtime puts AWS_LAMBDA_EXEC_WRAPPER before its command in this way.
    instance = world.spawn(
      [...isolated, program, ...addresses, '/opt/env-cli/wrapper', '/opt/env-cli/node', join(source, 'runtime.mjs')],
      {
        ...aws.clientEnv,
        ...consumer.env,
        AWS_REGION: 'eu-west-1',
        AWS_SESSION_TOKEN: 'session',
        ENV_CLI_ENVIRONMENTS: 'shop/web',
        ENV_CLI_AGENT_PORT: String(agentPort),
        ENV_CLI_TIMEOUT: '30s',
        ...env,
      },
    );
    const url = `http://127.0.0.1:${invokePort}`;
    await world.until(async () => (await fetch(url).catch(() => null)) !== null);
    return () => fetch(`${url}/2015-03-31/functions/function/invocations`, { method: 'POST', body: '{}' });
  }

  beforeAll(async () => {
    world = new GuardedCluster();
    const packages = { rie: 'github.com/aws/aws-lambda-runtime-interface-emulator/cmd/aws-lambda-rie' };
    const built = await buildGo({ source, packages });
    if ('missing' in built) throw new Error(built.missing);
    program = built.rie;
    const installed = emulator('ministack');
    if ('missing' in installed) throw new Error(installed.missing);
    aws = await RunningEmulator.start(installed);
    await world.start(aws.clientEnv);
    consumer = await world.consumerOf('shop/web');
    const zip = execFileSync(process.execPath, ['tools/packages/pack-lambda.mjs', '--out', world.folder], {
      encoding: 'utf8',
    }).trim();
    execFileSync('unzip', ['-q', zip, '-d', join(world.folder, 'opt')]);
  });
  afterAll(async () => {
    await world.killClients();
    await world.close();
    await aws?.stop();
  });

  test('an unreadable environment fails the cold start', async () => {
    const invoke = await coldStart({ ENV_CLI_ENVIRONMENTS: 'other' });
    expect((await invoke()).status).toBe(502);
    await world.until(() => instance.output().includes('Extension.InitError'));
  });

  test('a function on a managed instance gets variables and changes', async () => {
    const { env } = await world.consumerOf('shop/managed');
    // The processes run as another user, who can read only the layer.
    for (const file of [env['ENV_CLI_CA']!, join(source, 'runtime.mjs')])
      writeFileSync(join(world.folder, 'opt', basename(file)), readFileSync(file));
    const bootstrap = '#!/bin/sh\nexec /opt/env-cli/wrapper /opt/env-cli/node /opt/runtime.mjs\n';
    writeFileSync(join(world.folder, 'opt/bootstrap'), bootstrap, { mode: 0o755 });
    // AWS_LAMBDA_MAX_CONCURRENCY selects the emulator of managed instances. It ignores its command, and runs /opt/bootstrap in /var/task.
    const invoke = await coldStart({
      ...env,
      ENV_CLI_CA: '/opt/ca.pem',
      ENV_CLI_ENVIRONMENTS: 'shop/managed',
      AWS_LAMBDA_MAX_CONCURRENCY: '1',
      ENV_CLI_TTL: '0s',
    });
    expect(await (await invoke()).json()).toEqual({ key: secret, level: 'info', source: 'cluster' });
    await world.admin.environments.set('shop/managed', { LEVEL: 'debug' });
    await world.until(async () => (await (await invoke()).text()).includes('debug'));
  });

  test('a function gets variables and changes from the cluster, and starts from a real mirror without it', async () => {
    const invoke = await coldStart({ ENV_CLI_TTL: '0s' });
    expect(await (await invoke()).json()).toEqual({ key: secret, level: 'info', source: 'cluster' });
    await world.admin.environments.set('shop/web', { LEVEL: 'debug' });
    await invoke();
    expect(await (await invoke()).json()).toMatchObject({ level: 'debug' });

    await world.admin.mirrors.create({
      name: 'params',
      target: { provider: 'aws-ssm', accountId: aws.account, region: 'eu-west-1', layout: 'blob' },
    });
    await world.admin.mirrors.wait({ names: ['params'] });
    await world.cluster.end(1);
    const invokeAlone = await coldStart({ ENV_CLI_FALLBACK_PREFIX: '/env-cli/' });
    expect(await (await invokeAlone()).json()).toEqual({ key: secret, level: 'debug', source: 'mirror' });
  });
});
