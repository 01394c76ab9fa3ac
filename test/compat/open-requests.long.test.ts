import assert from 'node:assert/strict';

import type { ChangeRequest } from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import type { Result } from '../kit/program.ts';
import { wordsOf } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { cliOf, serverOf } from './packed-build.ts';

type Version = 'released' | 'present';

const build = 'level-5-5b21c1f';
const levels = [5, 6] as const;
const waitMs = 240_000;
/** The numbers of the requests that 0.5.0 has stored, by the variable that each one sets. */
const numbers = new Map<string, string>();
/** The ids of their tokens. */
const tokenIds = new Map<number, string>();
let program = serverOf(build);
const users = { lea: [], dev: [], gone5: [], gone6: [] };
const { as, processes } = await useCluster({ tls: true, admin: 'root', users, program: () => program });

/** `name` is that in a certificate, or a token. */
function attempt(version: Version, name: string, line: string): Promise<Result> {
  const user = name.startsWith('envcli_') ? as(null).with({ env: { ENV_CLI_TOKEN: name } }) : as(name);
  return version === 'present' ? user.attempt(line) : user.start([...cliOf(build), ...wordsOf(line)]).result();
}

const say = async (user: string, line: string, version: Version = 'present'): Promise<string> =>
  (await attempt(version, user, line)).expecting(0, line).output;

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
  await processes.end(1, 'SIGTERM');
  program = bundledMember;
  await processes.startStopped();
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
    expect(await attempt('released', 'dev', `request wait ${number}`)).toMatchObject({
      exitCode: 1,
      output: expect.stringContaining('its author'),
    });
  });

  test(`at level ${level}, an approval of 0.5.0 is void at once, and no further approval is dropped silently`, async () => {
    await say('root', `access remove gone${level} --yes`);
    expect(await requestOf(`VOID${level}`)).toMatchObject({ state: 'waiting', approvals: [] });
    const { exitCode, output } = await attempt('released', 'lea', `request approve ${numbers.get(`VOID${level}`)} --yes`);
    expect([exitCode, output]).toEqual([
      level === 5 ? 1 : 0,
      expect.stringContaining(level === 5 ? 'feature level 6' : 'runs at'),
    ]);
  });
});

test('after the rise of the level, an outdated request of 0.5.0 is final, and a void approval can be replaced', async () => {
  await say('dev', 'unset shop/dev OUTDATED');
  expect(await attempt('released', 'dev', `request wait ${numbers.get('OUTDATED')}`)).toMatchObject({
    exitCode: 4,
    output: expect.stringContaining('is outdated'),
  });
  await say('lea', `request approve ${numbers.get('VOID5')} --yes`);
  expect(await requestOf('VOID5')).toMatchObject({ state: 'approved', approvals: [{ principal: 'lea' }] });
});
