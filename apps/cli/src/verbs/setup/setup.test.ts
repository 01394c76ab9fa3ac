import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';

const repository = process.cwd();
const project = '[folders]\n"." = "payments/dev"\n"apps/web" = "web/dev"\n';
let home: string;
let member: FakeMember;

const cli = (line: string, env: Readonly<Record<string, string>> = {}): Promise<RunResult> =>
  run(line.split(' '), { env: { HOME: home, PATH: process.env['PATH']!, ...env } });
const save = (content: string | Buffer): void => writeFileSync(join(home, 'project/.env-cli.toml'), content);
/** The namespace and the name that the dot stands for. */
const selected = async (): Promise<string> => (await cli('get . PLACE')).stdout.trim();
const refuse = (): FakeRefusal => new FakeRefusal('FAILED_PRECONDITION', 'CONDITION_FAILED', 'not now');

beforeAll(async () => {
  member = await FakeMember.start({
    'Environments.Get': ({ name, namespace }) =>
      name === 'node' || name === 'mistyped'
        ? refuse()
        : { environment: { name, variables: [{ name: 'PLACE', value: `${namespace}:${name}` }] } },
    'Environments.Write': refuse,
  });
});
afterAll(() => member.stop());
beforeEach(async () => {
  home = useFolder();
  mkdirSync(join(home, 'project/apps/web/src'), { recursive: true });
  process.chdir(join(home, 'project'));
  save(project);
  await cli(`context set team --endpoint ${member.address}`);
  member.requests.length = 0;
});
afterEach(() => {
  process.chdir(repository);
});

test('a project file selects nothing until the user accepts it, and then the nearest folder applies', async () => {
  expect(await cli('setup')).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/context team.*web\/dev.*--yes/s) });
  for (const line of ['get .', 'export', 'run -- node', 'run -- ./start now'])
    expect(await cli(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining("'env-cli setup'") });
  expect(member.calls).toEqual([]);
  await cli('setup --yes');
  expect(await cli('export')).toEqual({ exitCode: 0, stdout: expect.stringContaining('default:payments/dev'), stderr: '' });
  process.chdir('apps/web/src');
  expect(await selected()).toBe('default:web/dev');
  expect((await cli('setup --list')).stdout).toMatch(/yes .*web\/dev +default +context team/);
  process.chdir('../../..');
  expect([(await cli('setup --remove')).stderr, await selected()]).toEqual(['Removed 2 choices.\n', '']);
});

test('a changed or broken project file causes a notice, and the choice stays until the next setup', async () => {
  await cli('setup --yes');
  process.chdir('apps/web');
  for (const text of ['<<<<<<< HEAD', '[folders]\n"." = "payments/prod"']) {
    save(text);
    expect(await cli('get . PLACE')).toMatchObject({
      stdout: 'default:web/dev\n',
      stderr: expect.stringContaining('web/dev stays'),
    });
  }
  await cli('setup --yes');
  expect(await selected()).toBe('default:payments/prod');
  await cli('setup web/ann');
  expect(await cli('get . PLACE')).toMatchObject({ stdout: 'default:web/ann\n', stderr: '' });
});

test('the dot keeps the context and namespace of setup, a flag wins, and full names ignore the folder', async () => {
  await cli('setup shop/dev -n shop');
  await cli(`context set other --endpoint ${member.address} -n other`);
  await cli('context use other');
  expect((await cli('get . PLACE')).stderr).toBe('env-cli: using shop/dev in the namespace shop of the context team\n');
  expect(await selected()).toBe('shop:shop/dev');
  expect((await cli('get . PLACE -n flag')).stdout).toBe('flag:shop/dev\n');
  expect((await cli('get shop/dev PLACE')).stdout).toBe('other:shop/dev\n');
});

test('a choice that was made without a context does not move to a later default context', async () => {
  await cli('context delete team');
  await cli('setup --yes');
  await cli(`context set prod --endpoint ${member.address}`);
  expect([(await cli('get .')).stderr, member.calls]).toEqual([expect.stringContaining('was set up for the cluster'), []]);
  expect((await cli('get .', { ENV_CLI_CONTEXT: 'prod' })).exitCode).toBe(0);
});

test('choices that are damaged or that other users can write are refused, but only where the dot needs them', async () => {
  const path = join(home, '.config/env-cli/folders.json');
  writeFileSync(path, '[null]', { mode: 0o600 });
  expect((await cli('get .')).stderr).toContain('is damaged');
  chmodSync(path, 0o666);
  expect([(await cli('get .')).stderr, (await cli('get a')).exitCode]).toEqual([expect.stringContaining('chmod 600'), 0]);
});

test.each([
  'set . A=.',
  'unset . A',
  'create a --parents b,.',
  'diff a .@3',
  'copy . a',
  'link grant a .',
  'link parents a b .',
  'run a,. -- true',
  'run --only PLACE -- true now',
])('env-cli %s sends the same requests as with the full name', async (line) => {
  await cli('setup --yes');
  await cli(line);
  const { calls } = member;
  member.requests.length = 0;
  await cli(line.includes('.') ? line.replace('.', 'payments/dev') : line.replace('run', 'run payments/dev'));
  expect(JSON.stringify(calls)).toContain('payments/dev');
  expect(calls).toEqual(member.calls);
});

test('run -- ENVIRONMENT COMMAND keeps its meaning, and a failure explains how the words were read', async () => {
  expect((await cli('run -- node server.js')).stderr).toContain("this folder has none. To choose one, run 'env-cli setup'");
  await cli('setup --yes');
  expect((await cli('run -- mistyped start')).stderr).toContain('no such program exists');
  mkdirSync('shop/prod', { recursive: true });
  expect((await cli('run -- shop/prod true')).exitCode).toBe(0);
  expect(member.calls.map(({ request }) => request)).toMatchObject([
    { name: 'node' },
    { name: 'mistyped' },
    { name: 'shop/prod' },
  ]);
});

test.each([
  ['a byte order mark and CRLF', `\uFEFF${project.replaceAll('\n', '\r\n')}`],
  ['CR', project.replaceAll('\n', '\r')],
  ['UTF-16', Buffer.from(`\uFEFF${project}`, 'utf16le')],
  ['comments and a path of Windows', "# Größe\n\n[folders] \n\n\t'.\\apps\\web\\'='web/dev' # ours"],
])('setup reads a project file with %s', async (_, content) => {
  save(content);
  process.chdir('apps/web');
  await cli('setup --yes');
  expect(await selected()).toBe('default:web/dev');
});

test.each([
  [`endpoint = "hush"\n${project}`, '"endpoint" is not allowed'],
  [`${project}token = hush`, 'line 4'],
  [`${project}a = "hush,b"`, 'one environment'],
  [`${project}".." = "a"`, 'outside of the project'],
  [`${project}"/" = "a"`, 'outside of the project'],
  [`${project}link = "a"`, 'outside of the project'],
  [`${project}"./" = "a"`, 'named twice'],
  [`${project}"apps\\test" = "a"`, 'not the path of one folder'],
  ['', 'names no folder'],
])('setup refuses the project file %j, quotes no value and stores nothing', async (text, message) => {
  symlinkSync(home, 'link');
  save(text);
  const { exitCode, stderr } = await cli('setup --yes');
  expect([exitCode, stderr, await selected()]).toEqual([1, expect.stringContaining(message), '']);
  expect(stderr).not.toContain('hush');
});

test.each([
  ['run node server.js', "write 'env-cli run -- node …'"],
  ['set A=1', "'env-cli set . NAME=value'"],
])('the refusal of env-cli %s shows how to use the environment of the folder', async (line, advice) => {
  await cli('setup --yes');
  expect((await cli(line)).stderr).toContain(advice);
});
