import childProcess from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join } from 'node:path';

import { beforeEach, expect, jest, test } from '@jest/globals';
import { Command } from 'commander';

import { useFolder } from '../../../test/kit/folder.ts';
import { asPlatform } from '../../../test/support/platform.ts';
import { windowsProgram } from './processes/program-path.ts';
import { killTreeOnWindows, unsafeBatchArgument } from './processes/windows-process.ts';
import { ownerOf } from './programs/agent/file-owner.ts';
import { reloadOf } from './programs/agent/reloader.ts';
import { commandEnvOf } from './programs/run/command-env.ts';
import { SecretFiles } from './programs/run/secret-files.ts';
import { SignalForwarder } from './programs/run/signal-forwarder.ts';
import { openBrowser } from './verbs/identities/open-browser.ts';
import { completeRunArguments } from './verbs/run/run-arguments.ts';

/** The forms of id(1) and dscacheutil(1) on macOS. */
const outputs: Readonly<Record<string, string>> = {
  'id -P ada': 'ada:********:501:20::0:0:Ada:/Users/ada:/bin/zsh\n',
  'dscacheutil -q group -a name admin': 'name: admin\npassword: *\ngid: 80\nusers: root ada\n\n',
};
const started: string[] = [];
function start(program: string, args: readonly string[]): object {
  started.push([basename(program), ...args].join(' '));
  return Object.assign(new childProcess.ChildProcess(), { status: 0, stdout: outputs[started.at(-1)!] ?? '' });
}
Object.assign(childProcess, { spawn: start, spawnSync: start });
syncBuiltinESMExports();

const folder = useFolder();
for (const name of ['npm', 'npm.js', 'npm.cmd', 'docker.exe', 'prod.cmd']) writeFileSync(join(folder, name), '');
const env = { Path: `/nowhere;"${folder}"`, PathExt: '.JS;.EXE;.CMD' };
beforeEach(() => void started.splice(0));

test('on Windows, npm is its batch file, and neither the script for sh nor a document', () => {
  expect(windowsProgram('npm', env)).toBe(join(folder, 'npm.cmd'));
});

test.each([
  [['a&b', '{"a":1}', '%PATH%', 'C:\\a\\'], -1],
  [['a', 'b\nc'], 1],
  [['"&echo x'], 0],
  [['"', 'a&b'], 1],
  [['%PATH:a=b%'], 0],
  [['%db.password:a=b%'], 0],
  [['%SECRET:a=', '50%'], 0],
  [['a\\\\'], 0],
])('of the arguments %j for a batch file, the first unsafe one has the index %i', (args, index) => {
  expect(unsafeBatchArgument(args)).toBe(index);
});

test.each([
  ['run|npm|--version', 'run|.|--|npm|--version'],
  ['run|a b|npm|test|--|-x', 'run|a,b|--|npm|test|--|-x'],
  ['run|docker|--|npm', 'run|docker|--|npm'],
  ['run|prod|echo|hi', 'run|prod|echo|hi'],
  ['run|npm|docker', 'run|.|--|npm|docker'],
  ['run|docker|npm', 'run|docker|npm'],
])('the words %s from PowerShell are read as %s', async (given, read) => {
  const { words } = await asPlatform('win32', () => completeRunArguments(new Command(), given.split('|'), env));
  expect(words.join('|')).toBe(read);
});

test('on Windows, the last environment wins among the spellings of a name, with a warning', async () => {
  const sources = ['mode', 'MODE', 'mode'].map((name, at) => ({ name: `e${at}`, variables: [{ name, value: String(at) }] }));
  const result = await asPlatform('win32', () => commandEnvOf({ Mode: 'local' }, sources, {}, []));
  expect([result.env, result.warnings]).toEqual([{ mode: '2' }, [expect.stringContaining('replaces MODE')]]);
});

test('on Windows, run outlives Ctrl-Break, and does not kill its command for it', async () => {
  const forwarder = await asPlatform('win32', () => new SignalForwarder());
  const signal = jest.fn();
  forwarder.forwardTo({ signal } as never);
  process.emit('SIGBREAK', 'SIGBREAK');
  await new Promise(setImmediate);
  forwarder.close();
  expect([forwarder.isEndingSince(0), signal.mock.calls, started]).toEqual([true, [], []]);
});

test('on Windows, the tree of a command is killed only while the command still has its id', () => {
  for (const exitCode of [null, 0]) killTreeOnWindows({ pid: 8, exitCode, signalCode: null, kill: jest.fn() } as never);
  expect(started).toEqual(['taskkill.exe /pid 8 /t /f']);
});

test('on Windows, options for signals and owners are refused', async () => {
  await expect(asPlatform('win32', () => reloadOf({ reloadPidFile: 'pid' }))).rejects.toThrow('cannot receive signals');
  await expect(asPlatform('win32', () => ownerOf('1:1'))).rejects.toThrow('does not work on Windows');
});

test('on Windows, login opens a web address with its query, and no file', async () => {
  for (const address of ['https://id.test/?a=1&b=2', 'file:///C:/a.exe'])
    await asPlatform('win32', () => openBrowser({ env }, address));
  expect(started).toEqual(['rundll32.exe url.dll,FileProtocolHandler https://id.test/?a=1&b=2']);
});

test('on macOS, --file-owner accepts names', async () => {
  expect(await asPlatform('darwin', () => ['ada', 'ada:admin'].map(ownerOf))).toEqual([
    { uid: 501, gid: 20 },
    { uid: 501, gid: 80 },
  ]);
});

test('secret files differ in more than the case of their names', async () => {
  const { files } = await asPlatform('darwin', () => new SecretFiles({ secretFile: ['KEY', 'key'], secretDir: folder }, {}));
  expect(files.map(({ path }) => basename(path))).toEqual(['KEY', '1-key']);
});
