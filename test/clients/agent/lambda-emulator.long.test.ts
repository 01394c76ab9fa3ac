import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { type Program, runProgram } from '../../kit/program.ts';
import { emulator, RunningEmulator } from '../../support/aws-emulators.ts';
import { describeWhere, rootMissing } from '../../support/capability.ts';
import { buildGo } from '../../support/go-build.ts';
import { addConsumer, type Consumer, secret } from './consumer.ts';

jest.setTimeout(15 * 60_000);
const source = resolve('test/clients/agent/lambda-emulator');

describeWhere("the Lambda layer in AWS's runtime interface emulator", rootMissing, () => {
  let cluster: Cluster;
  let aws: RunningEmulator;
  let program: string;
  let instance: Program | undefined;
  let consumer: Consumer;

  /** Returns a function that invokes a new instance. */
  async function coldStart(env: Readonly<Record<string, string>>): Promise<() => Promise<Response>> {
    await instance?.kill();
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
    instance = consumer.user.start(
      [...isolated, program, ...addresses, '/opt/env-cli/wrapper', '/opt/env-cli/node', join(source, 'runtime.mjs')],
      {
        cwd: cluster.folder,
        env: {
          ...aws.clientEnv,
          AWS_REGION: 'eu-west-1',
          AWS_SESSION_TOKEN: 'session',
          ENV_CLI_ENVIRONMENTS: 'shop/web',
          ENV_CLI_AGENT_PORT: String(agentPort),
          ENV_CLI_TIMEOUT: '30s',
          ...env,
          // A function has no home.
          HOME: undefined,
        },
      },
    );
    const url = `http://127.0.0.1:${invokePort}`;
    await until(async () => (await fetch(url).catch(() => null)) !== null);
    return () => fetch(`${url}/2015-03-31/functions/function/invocations`, { method: 'POST', body: '{}' });
  }

  beforeAll(async () => {
    const packages = { rie: 'github.com/aws/aws-lambda-runtime-interface-emulator/cmd/aws-lambda-rie' };
    const built = await buildGo({ source, packages });
    if ('missing' in built) throw new Error(built.missing);
    program = built.rie;
    const installed = emulator('ministack');
    if ('missing' in installed) throw new Error(installed.missing);
    aws = stoppedAtEnd(await RunningEmulator.start(installed));
    cluster = await useCluster({ access: true, env: aws.clientEnv });
    consumer = await addConsumer(cluster, 'shop/web');
    const { stdout: zip } = await runProgram([process.execPath, 'tools/packages/pack-lambda.mjs', '--out', cluster.folder]);
    await runProgram(['unzip', '-q', zip.trim(), '-d', join(cluster.folder, 'opt')]);
  });

  test('an unreadable environment fails the cold start', async () => {
    const invoke = await coldStart({ ENV_CLI_ENVIRONMENTS: 'other' });
    expect((await invoke()).status).toBe(502);
    await instance!.waitFor('Extension.InitError');
  });

  test('a function on a managed instance gets variables and changes', async () => {
    const { env } = (await addConsumer(cluster, 'shop/managed')).user;
    // The processes run as another user, who can read only the layer.
    for (const file of [env['ENV_CLI_CA']!, join(source, 'runtime.mjs')])
      writeFileSync(join(cluster.folder, 'opt', basename(file)), readFileSync(file));
    const bootstrap = '#!/bin/sh\nexec /opt/env-cli/wrapper /opt/env-cli/node /opt/runtime.mjs\n';
    writeFileSync(join(cluster.folder, 'opt/bootstrap'), bootstrap, { mode: 0o755 });
    // AWS_LAMBDA_MAX_CONCURRENCY selects the emulator of managed instances. It ignores its command, and runs /opt/bootstrap in /var/task.
    const invoke = await coldStart({
      ...env,
      ENV_CLI_CA: '/opt/ca.pem',
      ENV_CLI_ENVIRONMENTS: 'shop/managed',
      AWS_LAMBDA_MAX_CONCURRENCY: '1',
      ENV_CLI_TTL: '0s',
    });
    expect(await (await invoke()).json()).toEqual({ key: secret, level: 'info', source: 'cluster' });
    await cluster.client.environments.set('shop/managed', { LEVEL: 'debug' });
    await until(async () => (await (await invoke()).text()).includes('debug'));
  });

  test('a function gets variables and changes from the cluster, and starts from a real mirror without it', async () => {
    const invoke = await coldStart({ ENV_CLI_TTL: '0s' });
    expect(await (await invoke()).json()).toEqual({ key: secret, level: 'info', source: 'cluster' });
    await cluster.client.environments.set('shop/web', { LEVEL: 'debug' });
    await invoke();
    expect(await (await invoke()).json()).toMatchObject({ level: 'debug' });

    await cluster.client.mirrors.create({
      name: 'params',
      scope: '/',
      target: { provider: 'aws-ssm', accountId: aws.account, region: 'eu-west-1', layout: 'blob' },
    });
    await cluster.client.mirrors.wait({ names: ['params'] });
    await cluster.processes.end(1);
    const invokeAlone = await coldStart({ ENV_CLI_FALLBACK_PREFIX: '/env-cli/' });
    expect(await (await invokeAlone()).json()).toEqual({ key: secret, level: 'debug', source: 'mirror' });
  });
});
