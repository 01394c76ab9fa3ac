/**
 * Tries the installed packages on any system: `node test/operations/windows/smoke.ts FOLDER`. The folder has `env-cli` and `@env-cli/client`
 * in its node_modules. The script needs only Node.js 22.19 and npm.
 *
 * `--wine` skips the tests whose programs Wine lacks.
 */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readdirSync, statSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { parseArgs } from 'node:util';

import type * as Sdk from '@env-cli/client';

import { freePorts, isRunning, type Program, Project, until } from './smoke-project.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { wine: { type: 'boolean', default: false } },
});
const [installation = '.'] = positionals;
const onWindows = { skip: process.platform !== 'win32' };
const onRealWindows = { skip: onWindows.skip || flags.wine };
const project = new Project(installation);
const port = await freePorts(12);
const endpoint = [0, 1, 2].map((at) => `127.0.0.1:${port + at}`).join(',');
const { connect } = createRequire(resolve(installation, 'program.js'))('@env-cli/client') as typeof Sdk;
const secret = 'Zürich ’; "$x" %PATH% &\nsecond line';
let trial: Program;
let pids: number[];
let client: Sdk.Client;

const ok = (words: string, ...more: string[]): Promise<string> => project.cli(words, ...more).ends();
/** Parses the last line, because the cmd.exe of Wine prints a prompt for npm.cmd. */
const shown = async (program: Program): Promise<unknown> => JSON.parse((await program.ends()).split('\n').at(-1)!);
const setMode = (MODE: string): Promise<unknown> => client.environments.set('shop/dev', { MODE });
const mirrorTo = (directory: string): Promise<unknown> =>
  client.mirrors.create({ name: 'other', scope: '/', target: { provider: 'file', directory, format: 'json' } });

async function startTrial(): Promise<void> {
  const ports = ['api', 'peer', 'metrics', 'http'].map((kind, at) => `--${kind}-port=${port + 3 * at}`);
  trial = project.interruptible(`start ${ports.join(' ')} --log-level=info`);
  pids = (await trial.prints(/process {2}(.*)\n/))[1]!.split(', ').map(Number);
}

before(async () => {
  project.write('show.js', 'console.log(JSON.stringify([process.env.SECRET, ...process.argv.slice(2)]))');
  project.write('serve.js', `console.log(process.env.MODE, process.pid); process.stdin.resume();`);
  project.write('package.json', JSON.stringify({ scripts: { start: 'node show.js', serve: 'node serve.js' } }));
  await startTrial();
  await ok(`context set trial --endpoint ${endpoint}`);
  await ok('create shop/dev MODE=first lower=stored --secret', `SECRET=${secret}`);
  await ok('setup shop/dev');
  client = await connect(endpoint, { timeoutMs: 60_000 });
  // The tests use the key that the proposed command creates.
  const refusal = await project.cli('run --cache-dir cache -- node').ends(2);
  execSync(/Create a key with (.*)/.exec(refusal)![1]!, { cwd: project.folder });
});

after(async () => {
  await client?.close();
  await project.remove();
});

void test('the trial serves the console', async () => {
  // Under Wine 8, fetch cannot connect to any server.
  const [page] = await once(get(`http://127.0.0.1:${port + 9}/ui/`, { agent: false }), 'response');
  assert.match(await textOf(page as IncomingMessage), /<script/);
});

void test('the command line reads a secret', async () => {
  assert.equal(await ok('get . SECRET --reveal'), secret);
});

void test('run passes values and arguments as text, and returns exit codes', async () => {
  const args = ['', 'a b', '"&echo x', '%PATH%', 'a\nb', 'C:\\ü\\\\'];
  assert.deepEqual(await shown(project.cli('run -- node show.js', ...args)), [secret, ...args]);
  await project.cli('run -- node -e process.exit(42)').ends(42);
  assert.match(await project.cli('run -- no-such-command').ends(127), /the command does not exist/);
  await project.cli('run -- ./show.js').ends(126);
});

void test('run starts npm', async () => {
  assert.deepEqual(await shown(project.cli('run -- npm start --silent')), [secret]);
});

void test('run starts a batch file, and refuses an argument that cmd.exe would run', onWindows, async () => {
  project.write('tool.cmd', '@node show.js %*\r\n');
  project.write('fail.bat', '@exit /b 1\r\n');
  const args = ['a b', 'a&b', 'c|d>e', '(f)', ''];
  assert.deepEqual(await shown(project.cli('run -- tool', ...args)), [secret, ...args]);
  assert.equal(await project.cli('run -- .\\fail.bat').ends(1), '');
  assert.match(await project.cli('run -- tool.cmd', '"&echo x').ends(2), /its argument 1/);
});

void test('a batch file gets percent signs and quotes as text', onRealWindows, async () => {
  const args = ['%PATH%', '{"a":1}', 'a^b', 'C:\\a\\'];
  assert.deepEqual(await shown(project.cli('run -- tool', ...args)), [secret, ...args]);
});

void test('run ignores the case of names, and needs no -- that PowerShell removes', onWindows, async () => {
  project.env['LOWER'] = 'local';
  assert.equal(await ok('run node -p process.env.LOWER'), 'stored');
  assert.equal(await ok('run shop/dev --preserve-env node -p process.env.lower'), 'local');
});

void test('run removes its secret files', async () => {
  const folder = process.platform === 'linux' ? '/dev/shm' : '.';
  const script = 'f = process.env.SECRET_FILE; JSON.stringify([f, String(fs.readFileSync(f))])';
  const [path, text] = (await shown(
    project.cli(`run --secret-file SECRET --secret-dir ${folder} -- node -p`, script),
  )) as string[];
  assert.deepEqual([existsSync(path!), text], [false, secret]);
});

for (const [command, options] of [
  ['node serve.js', {}],
  ['npm run serve', { skip: flags.wine }],
] as const) {
  void test(`run --watch ends and restarts ${command} after a change`, options, async () => {
    await setMode('before');
    const running = project.cli(`run --watch -- ${command}`);
    const [, pid] = await running.prints(/before (\d+)/);
    await setMode('after');
    await running.prints(/after \d+/);
    await until('the end of the first process', () => !isRunning(Number(pid)));
    await running.ends();
  });
}

void test('export writes ASCII for PowerShell', async () => {
  assert.match(await ok('export --reveal -o powershell'), /^\$env:SECRET = \[regex\]::Unescape\('Z\\u00fcrich[ -~]+$/m);
});

void test('Windows PowerShell loads an export, and starts run through the script of npm', onRealWindows, async () => {
  project.env['PROGRAM'] = resolve(installation, 'node_modules/.bin/env-cli.ps1');
  for (const script of [
    '& $env:PROGRAM export --reveal -o powershell | Invoke-Expression; node show.js',
    '& $env:PROGRAM run shop/dev,shop/dev -- npm start --silent',
  ]) {
    const shell = project.start('powershell', '-NoProfile', '-ExecutionPolicy', 'RemoteSigned', '-Command', script);
    assert.deepEqual(await shown(shell), [secret]);
  }
});

void test('edit accepts a file that the editor saved with CRLF and a byte order mark', async () => {
  const edited = String.raw`'\uFEFF' + (fs.readFileSync(file) + 'EDITED=yes\n').replaceAll('\n', '\r\n')`;
  project.write('editor.js', `const fs = require('fs'), file = process.argv[2]; fs.writeFileSync(file, ${edited});`);
  project.env['VISUAL'] = 'node editor.js';
  await ok('edit shop/dev --reveal');
  assert.partialDeepStrictEqual(JSON.parse(await ok('export --reveal -o json')), { EDITED: 'yes', SECRET: secret });
});

void test('the agent leaves an equal file, and replaces a file without write permission', async () => {
  const path = project.path('out/shop.ps1');
  const write = (): Promise<string> =>
    ok('agent shop/dev --once --file-mode 0400 --file', path, '--reload-command', 'echo reloaded>log');
  await write();
  const { mtimeMs } = statSync(path);
  await write();
  assert.equal(statSync(path).mtimeMs, mtimeMs);
  await setMode('agent');
  await write();
  await project.contains('out/shop.ps1', "$env:MODE = 'agent'");
  await project.contains('log', 'reloaded');
});

void test('the mirror replaces a file that a reader had open, and removes the file of a deleted environment', async () => {
  await client.environments.set('old/dev', { A: 'one' }, { createIfAbsent: true });
  await project.contains('.data/mirror/old/dev.env', 'one');
  const reader = openSync(project.path('.data/mirror/old/dev.env'), 'r');
  await ok('set old/dev A=two');
  await ok('mirror list');
  closeSync(reader);
  await project.contains('.data/mirror/old/dev.env', 'two');
  await client.environments.delete('old/dev');
  await until('the removal', () => !readdirSync(project.path('.data/mirror')).includes('old'));
});

void test('a mirror cannot use a whole drive, or another spelling of a folder in use', onWindows, async () => {
  await assert.rejects(mirrorTo(resolve('/')), /root of the file system/);
  await assert.rejects(mirrorTo(project.path('.data/MIRROR/below/')), /overlap/);
  await assert.rejects(mirrorTo(project.path('.data/MEMBER-1/below')), /data directory/);
});

void test('a backup is written and verified', async () => {
  await ok('backup first.backup');
  await ok('backup verify first.backup');
});

void test('the SDK follows a change, and writes its cache', async (context) => {
  const cache = { directory: project.path('cache'), key: { file: project.path('cache.key') } };
  const live = client.live('shop/dev', { cache });
  context.after(() => live.close());
  await live.ready;
  await setMode('last');
  await until('the change', () => live.get('MODE') === 'last');
  await live.close();
  assert.notDeepEqual(readdirSync(cache.directory), []);
});

void test('the trial restarts a killed member, and accepts writes meanwhile', async () => {
  process.kill(pids[0]!, 'SIGKILL');
  await setMode('cached');
  await trial.prints(/member 1 is back/);
});

void test('Ctrl-C stops each member gracefully, and run then starts from its cache', async () => {
  const cached = 'run --timeout 2s --cache-dir cache --cache-key-file cache.key -- node -p process.env.MODE';
  await ok(cached.replace('2s', '60s'));
  await trial.ends();
  assert.equal(trial.stderr.match(/the member has stopped/g)?.length, 3);
  assert.equal(await ok(cached), 'cached');
});

void test('the trial starts again with its data, and its members end when it is killed', async () => {
  await startTrial();
  assert.equal(await ok('get . SECRET --reveal'), secret);
  trial.child.kill('SIGKILL');
  await until('the end of the members', () => !pids.some(isRunning));
});
