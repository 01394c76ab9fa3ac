import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { oldestNode } from '../client/oldest-node.ts';
import { pathOf } from '../grpc/tools.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { cliCommand, User } from '../../kit/user.ts';
import { GlobalPrefix } from '../../manual/readme/global-prefix.ts';
import { installMsMax, userEnv } from '../../manual/readme/installation.ts';
import { npmPackage } from '../../support/npm-packages.ts';
import { packedFile } from '../../support/packed.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { platformScene, resultOf } from './platform-scene.ts';

jest.setTimeout(installMsMax);

/** The Functions Framework has no option for its address. */
const onLoopback = `--import=data:text/javascript,import { Server } from 'node:http';
const { listen } = Server.prototype;
Server.prototype.listen = function (port, ready) { return listen.call(this, port, '127.0.0.1', ready); };`;

const { client, folder, addresses, pem, platforms, envOf } = await platformScene();

test.each(['slim', 'full'] as const)('both bundles of the installed %s package log in on EC2', async (kind) => {
  const prefix = new GlobalPrefix(folder, userEnv(pathOf(oldestNode()) ?? process.execPath));
  prefix.install(await packedFile(kind));
  const env = { ...envOf('aws'), PATH: prefix.env['PATH']! };
  for (const words of [['get', 'payments/prod'], ['who-am-i']])
    expect(await resultOf(['env-cli', ...words], env)).toMatch(/^0: .*(?:LOG_LEVEL|role\/payments)/s);
});

test("the function of the page logs in and reads in Google's Functions Framework", async () => {
  const modules = npmPackage('@google-cloud/functions-framework@5.0.5');
  const project = join(folder, 'function');
  mkdirSync(join(project, 'node_modules'), { recursive: true });
  symlinkSync(resolve('node_modules/@env-cli'), join(project, 'node_modules/@env-cli'));
  symlinkSync(join(modules, '@google-cloud'), join(project, 'node_modules/@google-cloud'));
  const source = join(project, 'function.mjs');
  writeFileSync(
    source,
    blocksOf('docs/platforms/serverless.md').find(({ input }) => input.includes('functions-framework'))!.input,
  );
  const [port] = await freePorts(1);
  const flags = ['--target=level', `--source=${source}`, `--port=${port}`];
  const framework = new User({ env: envOf('gcp') }).start([
    process.execPath,
    '--conditions=@env-cli/source',
    onLoopback,
    join(modules, '.bin/functions-framework'),
    ...flags,
  ]);
  await framework.waitFor('Serving function');
  expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toBe('{"level":"info"}');
});

test.each([
  ['a refusal of STS', {}, /AccessDenied.*sts:GetWebIdentityToken.*ENV_CLI_IDENTITY/],
  ['a missing region', { AWS_EC2_METADATA_DISABLED: 'true' }, /Set AWS_REGION/],
])('the message for %s names the remedy, and quotes no response', async (_cause, env, expected) => {
  platforms.isRefusing = true;
  const result = await resultOf([...cliCommand, 'who-am-i'], { ...envOf('aws'), ...env });
  expect(result).toMatch(expected);
  expect(result).not.toContain('planted');
});

test('with its defaults, the Node.js SDK repeats a request that the token service has lost', async () => {
  platforms.requestsToIgnore = 1;
  const credentials = { kind: 'gcp', audience: 'env-cli', endpoint: `http://${envOf('gcp')['GCE_METADATA_HOST']}` } as const;
  const service = closedAtEnd(await connect(addresses, { tls: { caFile: pem('ca') }, credentials }));
  expect(await service.access.whoAmI()).toMatchObject({ principal: 'gcp:UNIQUE_ID' });
});

test('an agent delivers changes after its token has expired, also if STS has refused for a while', async () => {
  const file = join(folder, 'payments.env');
  const has = (step: string): boolean => existsSync(file) && readFileSync(file, 'utf8').includes(step);
  const deliver = async (STEP: string): Promise<void> => {
    await client.environments.set('payments/prod', { STEP });
    await until(() => has(STEP));
  };
  platforms.lifetimeS = 12;
  const agent = new User({ env: envOf('aws') }).start([...cliCommand, 'agent', 'payments/prod', '--no-listen', '--file', file]);
  await deliver('first');
  const { endMs } = platforms;
  await until(() => Date.now() > endMs);
  await deliver('renewed');

  platforms.isRefusing = true;
  await until(() => Date.now() > platforms.endMs && agent.output.includes('AccessDenied'));
  expect(has('renewed')).toBe(true);
  platforms.isRefusing = false;
  await deliver('resumed');
  expect(agent.output).not.toMatch(/planted|eyJ/);
});
