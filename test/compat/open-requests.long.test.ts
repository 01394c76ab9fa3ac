import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import type { ChangeRequest } from '@env-cli/client';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { bundledMember, LocalCluster } from '../support/cluster.ts';
import { serverOf } from './packed-build.ts';

type Version = 'released' | 'present';

const released = serverOf('level-5-5b21c1f');
const folder = mkdtempSync(join(tmpdir(), 'env-cli-open-requests-'));
const certs = join(folder, 'certs');
const levels = [5, 6] as const;
const waitMs = 240_000;
/** The numbers of the requests that 0.5.0 has stored, by the variable that each one sets. */
const numbers = new Map<string, string>();
/** The ids of their tokens. */
const tokenIds = new Map<number, string>();
let [cluster, program]: [LocalCluster, string] = [undefined!, released];

/** Returns the exit code and the output of a command line. `user` is the name in a certificate, or a token. */
async function attempt(version: Version, user: string, line: string): Promise<{ readonly code: number; readonly text: string }> {
  const proof = user.startsWith('envcli_')
    ? { ENV_CLI_TOKEN: user }
    : { ENV_CLI_CERT: join(certs, `user-${user}.pem`), ENV_CLI_KEY: join(certs, `user-${user}-key.pem`) };
  const env = {
    HOME: folder,
    ENV_CLI_ENDPOINT: cluster.addresses,
    ENV_CLI_TIMEOUT: '30s',
    ENV_CLI_CA: join(certs, 'ca.pem'),
    ...proof,
  };
  if (version === 'present') {
    const { exitCode, stdout, stderr } = await run(line.split(' '), { env, now: () => new Date() });
    return { code: exitCode, text: stdout + stderr };
  }
  const args = [join(dirname(released), 'cli.js'), ...line.split(' ')];
  const options = { env: { ...env, NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] } };
  const result: { code?: number; stdout: string; stderr: string } = await promisify(execFile)(
    process.execPath,
    args,
    options,
  ).catch((error: unknown) => error as never);
  return { code: result.code ?? 0, text: result.stdout + result.stderr };
}

async function say(user: string, line: string, version: Version = 'present'): Promise<string> {
  const { code, text } = await attempt(version, user, line);
  assert.equal(code, 0, `${line}: ${text}`);
  return text;
}

async function submit(user: string, environment: string, variable: string, when: string): Promise<string> {
  const text = await say(user, `set ${environment} --secret ${variable}=proposed ${when}`, 'released');
  numbers.set(variable, /^request (\d+)/.exec(text)![1]!);
  return numbers.get(variable)!;
}

async function requestOf(variable: string): Promise<ChangeRequest> {
  return (JSON.parse(await say('root', `request show ${numbers.get(variable)} -o json`)) as { request: ChangeRequest }).request;
}

async function valueAfterRequest(environment: string, variable: string): Promise<string> {
  await say('dev', `request wait ${numbers.get(variable)}`, 'released');
  return await say('root', `get ${environment} ${variable} --reveal`);
}

async function createToken(service: string): Promise<{ readonly id: string; readonly token: string }> {
  const text = await say('root', `token create ${service} --for 1d`);
  return { id: /the id (\w+)/.exec(text)![1]!, token: text.split('\n')[0]! };
}

beforeAll(async () => {
  for (const words of [
    ['create', certs, '--members', '1', '--user', 'root'],
    ['user', 'lea', 'dev', 'gone5', 'gone6', '--directory', certs],
  ])
    assert.equal((await run(['certs', ...words], { env: { HOME: folder }, now: () => new Date() })).exitCode, 0);
  const files = { ca: 'ca', cert: 'member-1', key: 'member-1-key' };
  const tls = Object.entries(files).map(([flag, name]) => `--tls-${flag}=${join(certs, `${name}.pem`)}`);
  cluster = await LocalCluster.start({
    memberCount: 1,
    program: () => program,
    memberFlags: () => ['--client-certificates=optional', ...tls],
  });
  for (const line of [
    'cluster level --hold',
    ...['shop/prod', 'shop/dev'].map((name) => `create ${name} A=1`),
    'access grant root admin',
    ...['lea', 'dev', 'gone5', 'gone6', 'service:default/shop/*'].map((name) => `access grant ${name} developer shop/`),
    'access on --force',
    'protect shop/prod --approvers lea,gone5,gone6 --authors dev',
  ])
    await say('root', line, 'released');
  const { token } = await createToken('shop/ci');
  for (const level of levels) {
    await submit('dev', 'shop/prod', `WAITING${level}`, '--request');
    await say(`gone${level}`, `request approve ${await submit('dev', 'shop/prod', `VOID${level}`, '--at 5h')} --yes`, 'released');
  }
  await submit('dev', 'shop/dev', 'OUTDATED', '--at 5h');
  await say('dev', 'set shop/dev OUTDATED=other', 'released');
  // On a slow machine, a schedule runs at an earlier step than intended.
  for (const [level, time] of [
    [6, '--at 75s'],
    [5, '--at 30s'],
  ] as const) {
    await submit(token, 'shop/dev', `TOKEN${level}`, time);
    await say('lea', `request approve ${await submit('dev', 'shop/prod', `NIGHT${level}`, time)} --yes`);
    const leaked = await createToken(`shop/leaked${level}`);
    tokenIds.set(level, leaked.id);
    await submit(leaked.token, 'shop/dev', `LEAKED${level}`, level === 5 ? time : '--at 5h');
  }
  await say('root', `token delete ${tokenIds.get(5)}`, 'released');
  await cluster.end(1, 'SIGTERM');
  program = bundledMember;
  cluster.startMember(1);
  await cluster.ready();
});

afterAll(async () => {
  await cluster?.close();
  rmSync(folder, { recursive: true, force: true });
});

describe.each(levels)('the requests of 0.5.0 at feature level %d', (level) => {
  beforeAll(async () => void (level === 6 && (await say('root', 'cluster level --raise'))));

  test(`at level ${level}, a waiting request of 0.5.0 runs after an approval by the released command line`, async () => {
    await say('lea', `request approve ${numbers.get(`WAITING${level}`)} --yes`, 'released');
    expect(await valueAfterRequest('shop/prod', `WAITING${level}`)).toBe('proposed\n');
  });

  test(
    `at level ${level}, the schedules of a token and of a person of 0.5.0 run`,
    async () => {
      expect(await valueAfterRequest('shop/dev', `TOKEN${level}`)).toBe('proposed\n');
      expect(await valueAfterRequest('shop/prod', `NIGHT${level}`)).toBe('proposed\n');
    },
    waitMs,
  );

  test(`at level ${level}, a schedule of 0.5.0 fails without its token, although its service has a newer one`, async () => {
    const number = numbers.get(`LEAKED${level}`)!;
    await createToken(`shop/leaked${level}`);
    if (level === 6)
      assert.ok((await say('root', `token delete ${tokenIds.get(level)}`)).includes(`env-cli request close ${number}`));
    expect(await attempt('released', 'dev', `request wait ${number}`)).toEqual({
      code: 1,
      text: expect.stringContaining('its author'),
    });
  });

  test(`at level ${level}, an approval of 0.5.0 is void at once, and no further approval is dropped silently`, async () => {
    await say('root', `access remove gone${level} --yes`);
    expect(await requestOf(`VOID${level}`)).toMatchObject({ state: 'waiting', approvals: [] });
    const { code, text } = await attempt('released', 'lea', `request approve ${numbers.get(`VOID${level}`)} --yes`);
    expect([code, text]).toEqual([level === 5 ? 1 : 0, expect.stringContaining(level === 5 ? 'feature level 6' : 'runs at')]);
  });
});

test('after the rise of the level, an outdated request of 0.5.0 is final, and a void approval can be replaced', async () => {
  await say('dev', 'unset shop/dev OUTDATED');
  expect(await attempt('released', 'dev', `request wait ${numbers.get('OUTDATED')}`)).toEqual({
    code: 4,
    text: expect.stringContaining('is outdated'),
  });
  await say('lea', `request approve ${numbers.get('VOID5')} --yes`);
  expect(await requestOf('VOID5')).toMatchObject({ state: 'approved', approvals: [{ principal: 'lea' }] });
});
