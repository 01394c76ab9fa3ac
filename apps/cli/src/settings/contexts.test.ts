import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

import { beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { run as runHere, type RunResult } from '../testing/run-program.ts';
import { readSettings, requireContextFiles } from './settings.ts';

let home: string;
let file: string;
let env: Record<string, string>;
beforeEach(() => {
  home = useFolder();
  file = join(home, 'env-cli', 'contexts.json');
  env = { XDG_CONFIG_HOME: home };
});

function run(line: string, more: Readonly<Record<string, string>> = {}): Promise<RunResult> {
  return runHere(line.split(' '), { env: { ...env, ...more } });
}

/** The effective value of an option and its source. */
async function origin(option: string, flags = '', more: Readonly<Record<string, string>> = {}): Promise<unknown> {
  const { stdout } = await run(`context show -o json${flags === '' ? '' : ` ${flags}`}`, more);
  return (JSON.parse(stdout) as { options: Record<string, unknown> }).options[option];
}

test('the precedence of options is flag, environment variable, context, default', async () => {
  expect(await origin('namespace')).toEqual({ value: 'default', from: 'default' });
  await run('context set prod --endpoint a:1,b:2 -n shop --timeout 30s');
  expect(await origin('namespace')).toEqual({ value: 'shop', from: 'context prod' });
  expect(await origin('endpoint')).toEqual({ value: 'a:1,b:2', from: 'context prod' });
  expect(await origin('timeout')).toEqual({ value: '30s', from: 'context prod' });
  const variable = { ENV_CLI_NAMESPACE: 'v' };
  expect(await origin('namespace', '', variable)).toEqual({ value: 'v', from: 'ENV_CLI_NAMESPACE' });
  expect(await origin('namespace', '--namespace f', variable)).toEqual({ value: 'f', from: 'flag --namespace' });
  // An empty variable counts as not set, except for the pager, where it turns the pager off.
  expect(await origin('namespace', '', { ENV_CLI_NAMESPACE: '' })).toEqual({ value: 'shop', from: 'context prod' });
  expect(await origin('pager', '', { PAGER: '' })).toEqual({ value: '', from: 'PAGER' });
});

test('a context stores absolute paths, so that it works in every directory', async () => {
  writeFileSync(join(home, 'ca.pem'), '');
  const { stderr } = await run(`context set prod --ca ${relative('.', join(home, 'ca.pem'))} --cert a.pem --key /b.pem`);
  const stored = { ca: join(home, 'ca.pem'), cert: join(process.cwd(), 'a.pem'), key: '/b.pem' };
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({ current: 'prod', contexts: { prod: stored } });
  expect(stderr.match(/--\w+ does not exist/g)).toEqual(['--cert does not exist', '--key does not exist']);
});

/** Stores a context as earlier versions did. */
function store(ca: string): void {
  writeFileSync(file, JSON.stringify({ current: 'old', contexts: { old: { ca } } }), { mode: 0o600 });
}

test('a relative path in a stored context works in its directory, and elsewhere the error says how to correct it', async () => {
  mkdirSync(join(home, 'env-cli'));
  store('package.json');
  expect(() => requireContextFiles(readSettings({}, env))).not.toThrow();
  expect(readSettings({}, env).tls).toEqual({ caFile: 'package.json' });
  store('my certs/ca.pem');
  expect(await run('list')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`run 'env-cli context set old --ca "my certs/ca.pem"'`),
  });
});

test('only the owner can access the contexts file and its directory', async () => {
  await run('context set prod -e a:1');
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(statSync(join(home, 'env-cli')).mode & 0o777).toBe(0o700);
});

test('contexts can be created, changed, selected, listed and deleted', async () => {
  expect(await run('context list')).toEqual({
    exitCode: 0,
    stdout: '',
    stderr: "There are no contexts. To create one, run 'env-cli context set NAME --endpoint HOST:PORT'.\n",
  });
  expect((await run('context set prod -e a:1')).stderr).toBe('Context prod was created.\n');
  expect((await run('context set dev -e b:2')).stderr).toBe(
    "Context dev was created. To select it, run 'env-cli context use dev'.\n",
  );
  expect((await run('context set dev -n team')).stderr).toBe('Context dev was changed.\n');
  expect((await run('context use dev')).stderr).toBe('Context dev is now the default.\n');
  expect((await run('context list')).stdout).toBe(
    'IN USE  NAME  ENDPOINT  NAMESPACE\nyes     dev   b:2       team\n        prod  a:1\n',
  );
  expect(await origin('endpoint', '--context prod')).toEqual({ value: 'a:1', from: 'context prod' });
  expect(await origin('endpoint', '', { ENV_CLI_CONTEXT: 'prod' })).toEqual({ value: 'a:1', from: 'context prod' });
  expect((await run('context delete dev')).stderr).toBe('Context dev was deleted. There is no default context now.\n');
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({ current: null, contexts: { prod: { endpoint: 'a:1' } } });
});

describe('invalid contexts', () => {
  test('a context that does not exist causes exit code 3', async () => {
    const text =
      "env-cli: context nope does not exist. To list all contexts, run 'env-cli context list'. To create it, run 'env-cli context set nope --endpoint HOST:PORT'.\n";
    for (const line of ['context use nope', 'context delete nope', 'get x --context nope'])
      expect(await run(line)).toEqual({ exitCode: 3, stdout: '', stderr: text });
  });

  test.each([
    ['no JSON', '{', 'the file is not valid JSON'],
    ['no field contexts', '{}', 'the field contexts is missing'],
    [
      'an unknown option',
      '{"contexts": {"a": {"endpiont": "x"}}}',
      'context a has an unknown option endpiont. Options are endpoint,',
    ],
    ['an invalid value', '{"contexts": {"a": {"timeout": "10"}}}', 'context a, timeout: write a number with its unit'],
    ['a missing current context', '{"current": "b", "contexts": {}}', 'the current context does not exist'],
  ])('a contexts file with %s is rejected and not changed', async (_why, text, problem) => {
    mkdirSync(join(home, 'env-cli'));
    writeFileSync(file, text, { mode: 0o600 });
    const { exitCode, stderr } = await run('context set x -e a:1');
    expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: expect.stringContaining(problem) });
    expect(readFileSync(file, 'utf8')).toBe(text);
  });

  test('a contexts file that other users can write is rejected', async () => {
    await run('context set prod -e a:1');
    chmodSync(file, 0o620);
    expect(await run('get x')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`chmod 600 ${file}`) });
  });

  test('an invalid environment variable is named in the error', async () => {
    expect(await run('get x', { ENV_CLI_TIMEOUT: '10' })).toEqual({
      exitCode: 2,
      stdout: '',
      stderr: "env-cli: ENV_CLI_TIMEOUT: write a number with its unit: 500ms, 1.5s, 2m, 1h\nSee 'env-cli get --help'.\n",
    });
  });

  test('context set fails if the home directory is unknown', async () => {
    expect(await runHere(['context', 'set', 'x', '-e', 'a:1'])).toMatchObject({
      exitCode: 1,
      stderr: 'env-cli: the directory for contexts is unknown. Set HOME or XDG_CONFIG_HOME\n',
    });
  });
});

test.each(['ca', 'cert', 'key', 'token-file'])('a password in --%s is neither stored in a context nor printed', async (flag) => {
  const { exitCode, stderr } = await run(`context set prod -e a:1 --${flag}=hunter2`);
  expect([exitCode, stderr, (await run('context list -o json')).stdout].join()).toMatch(/^2,(?!.*hunter2)/s);
});

test('a long timeout does not make a verb wait for a token file whose name can be a password', () => {
  const waitsMs = ['hunter2', '/run/token'].map((tokenFile) => readSettings({ timeout: '30s', tokenFile }, env).connectTimeoutMs);
  expect(waitsMs).toEqual([3_000, 30_000]);
});
