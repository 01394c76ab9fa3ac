import type { ChangeRequest } from '@env-cli/client';
import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import type { Result } from '../kit/program.ts';
import { wordsOf } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { cliOf, serverOf } from './packed-build.ts';

type Version = 'released' | 'present';

const build = 'level-5-5b21c1f';
const waitMs = 240_000;
/** The numbers of the requests that 0.5.0 has stored, by the variable that each one sets. */
const numbers = new Map<string, string>();
let leakedTokenId: string;
let program = serverOf(build);
const users = { lea: [], dev: [], gone: [] };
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
  await say('dev', `request wait ${numbers.get(variable)}`);
  return await say('root', `get ${environment} ${variable} --reveal`);
}

async function createToken(service: string, version: Version): Promise<{ readonly id: string; readonly token: string }> {
  const text = await say('root', `token create ${service} --for 1d`, version);
  return { id: /the id (\w+)/.exec(text)![1]!, token: text.split('\n')[0]! };
}

beforeAll(async () => {
  for (const line of [
    ...['shop/prod', 'shop/dev'].map((name) => `create ${name} A=1`),
    'access grant root admin',
    ...['lea', 'dev', 'gone', 'service:default/shop/*'].map((name) => `access grant ${name} developer shop/`),
    'access on --force',
    'protect shop/prod --approvers lea,gone --authors dev',
  ])
    await say('root', line, 'released');
  await submit('dev', 'shop/prod', 'WAITING', '--request');
  await say('gone', `request approve ${await submit('dev', 'shop/prod', 'VOID', '--at 5h')} --yes`, 'released');
  await submit('dev', 'shop/dev', 'OUTDATED', '--at 5h');
  await say('dev', 'set shop/dev OUTDATED=other', 'released');
  const [ci, leaked] = [await createToken('shop/ci', 'released'), await createToken('shop/leaked', 'released')];
  leakedTokenId = leaked.id;
  await submit(leaked.token, 'shop/dev', 'LEAKED', '--at 5h');
  // On a slow machine, a schedule runs before the upgrade.
  await say('lea', `request approve ${await submit('dev', 'shop/prod', 'NIGHT', '--at 30s')} --yes`, 'released');
  await submit(ci.token, 'shop/dev', 'TOKEN', '--at 30s');
  await processes.end(1, 'SIGTERM');
  program = bundledMember;
  await processes.startStopped();
});

test('a waiting request of 0.5.0 runs after an approval', async () => {
  await say('lea', `request approve ${numbers.get('WAITING')} --yes`);
  expect(await valueAfterRequest('shop/prod', 'WAITING')).toBe('proposed\n');
});

test(
  'the schedules of a token and of a person of 0.5.0 run',
  async () => {
    expect(await valueAfterRequest('shop/dev', 'TOKEN')).toBe('proposed\n');
    expect(await valueAfterRequest('shop/prod', 'NIGHT')).toBe('proposed\n');
  },
  waitMs,
);

test('a schedule of 0.5.0 fails without its token, although its service has a newer one', async () => {
  const number = numbers.get('LEAKED')!;
  await createToken('shop/leaked', 'present');
  expect(await say('root', `token delete ${leakedTokenId}`)).toContain(`env-cli request close ${number}`);
  expect(await attempt('present', 'dev', `request wait ${number}`)).toMatchObject({
    exitCode: 1,
    output: expect.stringContaining('its author'),
  });
});

test('an approval of 0.5.0 is void after the removal of its person, and can be replaced', async () => {
  await say('root', 'access remove gone --yes');
  expect(await requestOf('VOID')).toMatchObject({ state: 'waiting', approvals: [] });
  await say('lea', `request approve ${numbers.get('VOID')} --yes`);
  expect(await requestOf('VOID')).toMatchObject({ state: 'approved', approvals: [{ principal: 'lea' }] });
});

test('an outdated request of 0.5.0 is final', async () => {
  await say('dev', 'unset shop/dev OUTDATED');
  expect(await attempt('present', 'dev', `request wait ${numbers.get('OUTDATED')}`)).toMatchObject({
    exitCode: 4,
    output: expect.stringContaining('is outdated'),
  });
});
