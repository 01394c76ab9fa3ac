import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { describeWhere, rootMissing } from '../../../../../test/support/capability.ts';
import { type FileOptions, fileOptionsOf } from './file-options.ts';
import { describeRemoval, OutputFile } from './output-file.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = useFolder();
  path = join(folder, 'run', 'shop', 'a.env');
});

/** The file of a new agent. */
async function prepared(options: Partial<FileOptions> = {}): Promise<OutputFile> {
  const file = new OutputFile({
    environment: 'a',
    format: 'dotenv',
    mode: 0o640,
    path,
    owner: null,
    ...options,
  });
  await file.prepare();
  return file;
}

const always = (): Promise<boolean> => Promise.resolve(true);
const never = (): Promise<boolean> => Promise.resolve(false);
const ownerOf = (of: string): string => `${statSync(of).uid}:${statSync(of).gid}`;

test('the agent keeps an equal file, removes leftovers and refuses a link', async () => {
  await (await prepared()).replace('A=1\n');
  const { ino } = statSync(path);
  writeFileSync(join(dirname(path), '.a.env.env-cli-00'), 'A=');
  await (await prepared()).replace('A=1\n');
  expect([statSync(path).ino, statSync(path).mode & 0o777]).toEqual([ino, 0o640]);
  expect(readdirSync(dirname(path))).toEqual(['.a.env.env-cli', 'a.env']);
  symlinkSync(path, join(folder, 'link'));
  await expect(prepared({ path: join(folder, 'link') })).rejects.toThrow('not a regular file');
});

test('the agent creates a removed directory again', async () => {
  const file = await prepared();
  await file.replace('A=1\n');
  rmSync(join(folder, 'run'), { recursive: true });
  await file.replace('A=1\n');
  expect(readFileSync(path, 'utf8')).toBe('A=1\n');
});

test('a later agent removes a file only if it is unchanged and was written for the same environment', async () => {
  await (await prepared()).replace('A=1\n');
  expect(await (await prepared({ environment: 'typo' })).remove(always)).toBe('kept');
  writeFileSync(path, 'MINE=1\n');
  expect(await (await prepared()).remove(always)).toBe('kept');
  rmSync(path);
  await (await prepared()).replace('A=1\n');
  expect([await (await prepared()).remove(never), readdirSync(dirname(path))]).toEqual(['removed', []]);
});

test('a later agent removes its file after another program has touched it', async () => {
  await (await prepared()).replace('A=1\n');
  utimesSync(path, 1, 1);
  expect(await (await prepared()).remove(never)).toBe('removed');
});

test('the agent records an equal file of an earlier version, and can then remove it', async () => {
  await prepared();
  writeFileSync(path, 'A=1\n');
  chmodSync(path, 0o640);
  expect(await (await prepared()).remove(never)).toBe('kept');
  await (await prepared()).replace('A=1\n');
  expect(await (await prepared()).remove(never)).toBe('removed');
});

const copyIn = ([notice = '']: readonly string[]): string | undefined => /kept in (.+)\. Take/.exec(notice)?.[1];

test('the agent keeps each file of a user in a new private folder that Git ignores', async () => {
  path = join(folder, '.env');
  execFileSync('git', ['init', '-q', folder]);
  writeFileSync(join(folder, '.git', 'info', 'exclude'), '/.env\n/..env.env-cli\n');
  const copies: string[] = [];
  for (const text of ['MINE=first\n', 'MINE=second\n']) {
    rmSync(path, { force: true });
    writeFileSync(path, text, { mode: 0o400 });
    copies.push(copyIn(await (await prepared()).replace('A=1\n'))!);
  }
  expect([path, ...copies].map((each) => readFileSync(each, 'utf8'))).toEqual(['A=1\n', 'MINE=first\n', 'MINE=second\n']);
  expect([copies[0]!, dirname(copies[0]!)].map((each) => statSync(each).mode & 0o777)).toEqual([0o400, 0o700]);
  expect(execFileSync('git', ['status', '--porcelain', '-uall'], { cwd: folder, encoding: 'utf8' })).toBe('');
});

test('the message for a removed file names the copies that remain', async () => {
  const file = await prepared();
  await file.replace('A=1\n');
  expect(describeRemoval(file.options, 'removed')).toBe(`${path}: removed`);
  writeFileSync(path, 'A=1\nMINE=1\n');
  const copy = copyIn(await file.replace('A=1\n'))!;
  expect(await file.remove()).toBe('removed');
  expect(describeRemoval(file.options, 'removed')).toBe(
    `${path}: removed. Copies of it remain, and can contain secrets. Remove ${dirname(copy)}`,
  );
});

test.each([
  [null, false],
  ['.env\n', true],
  ['dist\r\n.env*\r\n', false],
  ['**/.env.*\n', false],
  ['.env\n.env.before-env-cli-*\n', false],
])('with the .dockerignore %j, the notice of a copy asks for another line: %s', async (patterns, asks) => {
  path = join(folder, '.env');
  writeFileSync(path, 'MINE=1\n');
  if (patterns !== null) writeFileSync(join(folder, '.dockerignore'), patterns);
  const [notice] = await (await prepared()).replace('A=1\n');
  expect(notice!.endsWith('add the line .env.before-env-cli-* to .dockerignore')).toBe(asks);
});

test('the agent keeps an edit of its file that has the same size, but no more than 20 edits', async () => {
  const file = await prepared();
  await file.replace('A=1\n');
  for (let edit = 1; edit <= 21; edit++) {
    writeFileSync(path, 'A=2\n');
    utimesSync(path, edit, edit);
    expect(await file.replace('A=1\n')).toEqual([expect.stringContaining(edit <= 20 ? 'is kept in' : 'no copy was kept')]);
  }
});

test('the agent keeps no copy of a file of any agent, of an empty file, or of the same content', async () => {
  await prepared();
  writeFileSync(path, '');
  await (await prepared()).replace('A=1\n');
  await (await prepared({ environment: 'other' })).replace('A=22\n');
  const record = join(dirname(path), '.a.env.env-cli');
  for (const released of ['{"environment":"a","size":5}\n', '{"environment":"a","size":5}\n{"a":"origin"}\n']) {
    writeFileSync(path, 'A=33\n');
    writeFileSync(record, released);
    await (await prepared()).replace('A=1\n');
  }
  rmSync(record);
  await (await prepared({ mode: 0o600 })).replace('A=1\n');
  expect(readdirSync(dirname(path))).toEqual(['.a.env.env-cli', 'a.env']);
});

async function ownedBy1234(): Promise<OutputFile> {
  const file = await prepared();
  writeFileSync(path, '');
  chownSync(path, 1234, 5678);
  return file;
}

describeWhere('owners', rootMissing, () => {
  test('a file keeps its owner and group after a change, and after its directory was removed', async () => {
    const file = await ownedBy1234();
    expect([await file.replace('A=1\n'), ownerOf(path)]).toEqual([[], '1234:5678']);
    rmSync(join(folder, 'run'), { recursive: true });
    await file.replace('A=1\n');
    expect([path, dirname(path), join(folder, 'run')].map(ownerOf)).toEqual(['1234:5678', '1234:5678', '1234:5678']);
    expect(statSync(folder).uid).toBe(0);
  });

  test('a user who creates the file in a directory of all users does not become the owner of the secrets', async () => {
    const file = await ownedBy1234();
    chmodSync(dirname(path), 0o1777);
    expect([await file.replace('A=1\n'), statSync(path).uid]).toEqual([[expect.stringContaining('--file-owner 1234:5678')], 0]);
  });

  test.each([
    ['daemon', '1:1'],
    ['daemon:root', '1:0'],
    [':daemon', '0:1'],
    ['1000680000:7', '1000680000:7'],
  ])('--file-owner %s gives a file to %s', async (fileOwner, expected) => {
    await (await prepared(fileOptionsOf({ file: [path], fileOwner }, ['a'])[0])).replace('A=1\n');
    expect(ownerOf(path)).toBe(expected);
  });

  test('--file-owner changes the owner of an equal file', async () => {
    await (await prepared()).replace('A=1\n');
    await (await prepared({ owner: { uid: 7, gid: 8 } })).replace('A=1\n');
    expect(ownerOf(path)).toBe('7:8');
  });
});
