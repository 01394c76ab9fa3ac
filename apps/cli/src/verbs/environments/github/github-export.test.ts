import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { exportFormats } from '@env-cli/formats';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../../test/kit/folder.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { FakeRunner, variablesOfEnvFile } from '../../../testing/fake-runner.ts';
import { run, type RunOptions, type RunResult } from '../../../testing/run-program.ts';

const folder = useFolder();
const envFile = join(folder, 'env');
const secret = (name: string, value: string, more = {}) => ({ name, value, secret: true, ...more });
let member: FakeMember;
let variables: readonly { readonly name: string; readonly value: string }[];

const stepEnv = () => ({ ENV_CLI_ENDPOINT: member.address, GITHUB_ACTIONS: 'true', GITHUB_ENV: envFile });
const written = (): string => readFileSync(envFile, 'utf8');

function exported(flags: readonly string[] = [], options: RunOptions = {}): Promise<RunResult> {
  return run(['export', 'shop', '-o', 'github-actions', ...flags], { ...options, env: { ...stepEnv(), ...options.env } });
}

async function runnerAfter(...flags: string[]): Promise<FakeRunner> {
  const { exitCode, stdout, stderr } = await exported(flags);
  expect([exitCode, stderr]).toEqual([0, expect.any(String)]);
  const runner = new FakeRunner();
  runner.readOutput(stdout + stderr);
  return runner;
}

/** Runs a script with the installed program. `EXPORT` stands for the command. */
function step(script: string): Promise<RunResult> {
  const command = `"${process.execPath}" "${resolve('apps/cli/bin/env-cli.js')}" export shop -o github-actions`;
  const options = { cwd: folder, env: { ...stepEnv(), PATH: process.env['PATH'] } };
  return new Promise((done) => {
    execFile('bash', ['-eo', 'pipefail', '-c', `${script.replace('EXPORT', command)}; true`], options, (error, stdout, stderr) =>
      done({ exitCode: Number(error?.code ?? 0), stdout, stderr }),
    );
  });
}

function failLikeClosedPipe(): never {
  throw Object.assign(new Error('closed'), { code: 'EPIPE' });
}

const refusal = (text: string) => ({ exitCode: 1, stdout: '', stderr: expect.stringContaining(text) });

beforeAll(async () => {
  member = await FakeMember.start({ 'Environments.Get': () => ({ environment: { name: 'shop', variables } }) });
});
beforeEach(() => {
  writeFileSync(envFile, '');
  variables = [{ name: 'LEVEL', value: 'info' }, secret('KEY', 'tiger-stripes')];
});
afterAll(() => {
  member.stop();
});

test('export for GitHub Actions prints the masks before it appends the variables, and needs no --reveal', async () => {
  writeFileSync(envFile, 'EARLIER=no line break');
  const seen: string[] = [];
  expect(await exported([], { onOutput: () => seen.push(written()) })).toEqual({
    exitCode: 0,
    stdout: '\n::add-mask::tiger-stripes\n',
    stderr: 'The later steps get 2 variables of shop, with 1 masked secret.\n',
  });
  expect(member.calls.at(-1)!.request).toMatchObject({ options: { view: 'VIEW_FULL' } });
  expect(seen).toEqual(['EARLIER=no line break']);
  expect(variablesOfEnvFile(written()).flat()).toEqual(['EARLIER', 'no line break', 'LEVEL', 'info', 'KEY', 'tiger-stripes']);
});

test('the masks for GitHub Actions cover passwords within secrets, and parts from other environments', async () => {
  variables = [
    secret('URL', 'postgres://shop:p%40ss-word@db/shop'),
    secret('JSON', '{"user":"shop","password":"zebra-hoof"}'),
    secret('HEADER', 'Key lion-mane/1', { template: { text: 'Key ${base:KEY}/${base:VERSION}' } }),
  ];
  expect((await runnerAfter()).masked('shop p%40ss-word p@ss-word zebra-hoof lion-mane 1')).toBe('shop *** *** *** *** 1');
});

test('export --only masks a secret that is part of a selected one, and sends no other secret to the runner', async () => {
  variables = [
    secret('KEY', 'lion-mane'),
    secret('OTHER', 'zebra-hoof'),
    secret('HEADER', 'Key lion-mane', { template: { text: 'Key ${KEY}' } }),
  ];
  expect([...(await runnerAfter('--only', 'HEADER')).masks]).toEqual(['Key lion-mane', 'lion-mane']);
});

test('only act gets the pieces of a secret with ::, and the longest mask first', async () => {
  variables = [secret('A', ':lion'), secret('B', 'lion-mane:::zebra:: ')];
  expect((await exported([], { env: { ACT: 'true' } })).stdout).toBe(
    '\n::add-mask::lion-mane\n::add-mask::zebra\n::add-mask::lion\n',
  );
  expect([...(await runnerAfter()).masks]).toEqual([':lion', 'lion-mane:::zebra:: ', 'lion-mane:::zebra::']);
});

test('a short secret is masked with a warning, because the runner logs all variables, and a blank one gets no mask', async () => {
  variables = [secret('PIN', '123'), secret('EMPTY', ''), secret('BLANK', ' \n')];
  const runner = await runnerAfter();
  expect([...runner.masks]).toEqual(['123']);
  expect(runner.logged).toEqual([expect.stringContaining('3 variables'), expect.stringContaining('below 4 bytes: PIN.')]);
});

test.each(['\n', '\r\n'])('the lines of a secret that have only brackets get no mask and no warning (%j)', async (lineEnd) => {
  const json = JSON.stringify({ keys: [{ client_secret: 'otter-7731-river' }], id: 'shop' }, null, 2);
  variables = [secret('ACCOUNT', json.replaceAll('\n', lineEnd)), secret('BRACKETS', '(][)')];
  const runner = await runnerAfter();
  expect(runner.masked('{"os":[1],"a":2} otter-7731-river "id": "shop" (][)')).toBe('{"os":[1],"a":2} *** *** ***');
  expect(runner.logged).toHaveLength(1);
});

test('export for GitHub Actions masks plain values that look like secrets, and no ordinary ones', async () => {
  const ordinary = { NODE_ENV: 'production', WORKERS: '2', SIGNUP: 'true', IMAGE_TAG: '3f9a1c7e' };
  const values = { ...ordinary, PAYMENT_SECRET_KEY: 'otter-7731', DATABASE_URL: 'postgres://shop:otter-5512@db/shop' };
  variables = Object.entries(values).map(([name, value]) => ({ name, value }));
  const runner = await runnerAfter();
  expect(runner.masked(`${Object.values(values).join(' ')} otter-5512`)).toBe('production 2 true 3f9a1c7e *** *** ***');
  expect(runner.logged[1]).toContain('look like secrets: PAYMENT_SECRET_KEY, DATABASE_URL.');
});

test('export for GitHub Actions masks a plain field value if the name beside it is that of a secret', async () => {
  const values = { env__0__name: 'DB_PASSWORD', env__0__value: 'otter-river', REDIS_PASSWORD: 'null' };
  variables = Object.entries(values).map(([name, value]) => ({ name, value }));
  expect([...(await runnerAfter()).masks]).toEqual(['otter-river']);
});

test.each(['NODE_OPTIONS', 'github_path', 'RUNNER_TEMP', 'ACTIONS_ALLOW_UNSECURE_COMMANDS'])(
  'export for GitHub Actions leaves out the reserved name %s, even if it is allowed, and says so',
  async (name) => {
    variables = [...variables, secret(name, 'lion-mane')];
    for (const flags of [[], ['--allow-code-variables', name]]) {
      const { masks, logged } = await runnerAfter(...flags);
      expect([...masks, logged[1]]).toEqual(['tiger-stripes', expect.stringContaining(`reserves these names: ${name}.`)]);
    }
    expect(new Set(variablesOfEnvFile(written()).map(([each]) => each))).toEqual(new Set(['LEVEL', 'KEY']));
  },
);

test('a runner on Windows gets a CR at the end of a value, and a warning about names that differ in case', async () => {
  variables = [
    { name: 'A', value: 'a\r' },
    { name: 'a', value: '' },
  ];
  expect((await exported([], { env: { RUNNER_OS: 'Windows' } })).stderr).toContain('another variable replaces A');
  expect(variablesOfEnvFile(written(), { isWindows: true }).flat()).toEqual(['A', 'a\r', 'a', '']);
});

test.each([
  ['ZERO', 'a\0ADDED=1', 'zero byte: ZERO'],
  ['LARGE', 'x'.repeat(128 * 1024 - 6), '128 KiB or more: LARGE'],
])('export for GitHub Actions refuses %s even if it is allowed, and --only leaves it out', async (name, value, problem) => {
  variables = [...variables, secret(name, value)];
  expect([await exported(['--allow-code-variables', name]), written()]).toEqual([refusal(problem), '']);
  expect([...(await runnerAfter('--only', 'KEY')).masks]).toEqual(['tiger-stripes']);
  expect(variablesOfEnvFile(written())).toEqual([['KEY', 'tiger-stripes']]);
});

test.each(['BASH_ENV', 'LD_PRELOAD', 'PATH'])('export for GitHub Actions refuses %s unless it is allowed', async (name) => {
  variables = [secret('GITHUB_TOKEN', 'tiger-stripes'), { name, value: '/tmp/code' }];
  expect([await exported(), written()]).toEqual([refusal(`--allow-code-variables ${name}.`), '']);
  await runnerAfter('--allow-code-variables', name);
  expect(variablesOfEnvFile(written()).map(([each]) => each)).toEqual(['GITHUB_TOKEN', name]);
});

test('export --only selects variables in other formats too, and fails if one is missing', async () => {
  expect(await exported(['-o', 'dotenv', '--only', 'LEVEL'])).toMatchObject({ exitCode: 0, stdout: 'LEVEL=info\n' });
  expect(await exported(['--only', 'LEVEL,NONE'])).toEqual({ ...refusal('no variable NONE in shop'), exitCode: 3 });
});

test.each<[string, RunOptions, string]>([
  ['outside GitHub Actions', { env: { GITHUB_ACTIONS: '' } }, 'works only in a step'],
  ['without $GITHUB_ENV', { env: { GITHUB_ENV: '' } }, 'works only in a step'],
  ['on a terminal', { stdoutIsTerminal: true }, 'the runner must read'],
  ['if $GITHUB_ENV does not exist', { env: { GITHUB_ENV: join(folder, 'none') } }, '(ENOENT)'],
  ['if $GITHUB_ENV is a device', { env: { GITHUB_ENV: '/dev/null' } }, 'no regular file'],
])('export for GitHub Actions prints and writes nothing %s', async (_where, options, problem) => {
  expect([await exported([], options), written(), existsSync(join(folder, 'none'))]).toEqual([refusal(problem), '', false]);
});

test('export for GitHub Actions appends nothing to a file in UTF-16', async () => {
  writeFileSync(envFile, '\uFEFFA=1\r\n', 'utf16le');
  expect([await exported(), readFileSync(envFile, 'utf16le')]).toEqual([refusal('UTF-16'), '\uFEFFA=1\r\n']);
});

test('export for GitHub Actions fails and passes no variable if the pipe for the masks is closed', async () => {
  expect([(await exported([], { onOutput: failLikeClosedPipe })).exitCode, written()]).toEqual([1, '']);
});

const pipes = process.platform === 'linux' ? ['EXPORT | tee -a "$GITHUB_ENV"', 'text=$(EXPORT)'] : [];

test.each(['EXPORT >> "$GITHUB_ENV"', 'EXPORT > /dev/null', ...pipes])('the step `%s` is refused', async (script) => {
  expect([await step(script), written()]).toEqual([refusal('the runner must read the standard output'), '']);
});

test.each([
  ['a subshell', '(EXPORT; true)'],
  ['npx', `npx --offline --no-update-notifier --cache npm -c 'EXPORT'`],
])('a step can export for GitHub Actions through %s', async (_wrapper, script) => {
  expect(await step(script)).toMatchObject({ exitCode: 0, stdout: '\n::add-mask::tiger-stripes\n' });
});

test('another format warns if it is redirected to $GITHUB_ENV', async () => {
  expect((await step('EXPORT -o dotenv --only LEVEL >> "$GITHUB_ENV"')).stderr).toContain(
    "'env-cli export shop --only LEVEL -o github-actions'",
  );
});

test('the agent, the HTTP API and the console do not offer the format github-actions', () => {
  expect(exportFormats).not.toContain('github-actions');
});
