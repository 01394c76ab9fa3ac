import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { run } from '../../testing/run-program.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';

const bytes = Buffer.from('not a backup, but as good for its way through the wire'.repeat(50_000));
const chunks = [bytes.subarray(0, 100_000), bytes.subarray(100_000, 100_001), bytes.subarray(100_001)];
const start = { part: { case: 'start', value: { clusterId: 'c1', epoch: 3n, revision: 14n, sizeBytes: BigInt(bytes.length) } } };
const chunk = (value: Uint8Array) => ({ part: { case: 'chunk', value } });
const end = { part: { case: 'end', value: { sha256: createHash('sha256').update(bytes).digest() } } };
const whole = [start, ...chunks.map(chunk), end];

let fakeMember: FakeMember;
let folder: string;
let file: string;

beforeAll(async () => {
  fakeMember = await FakeMember.start({});
});
afterAll(() => fakeMember.stop());
beforeEach(() => {
  folder = useFolder();
  file = join(folder, 'a.backup');
});

function respondWith(responses: readonly object[]): void {
  fakeMember.handlers['Cluster.Backup'] = () => ({ responses });
  fakeMember.handlers['Cluster.Keys'] = () => ({ masterKey: 'k', dataKeys: [{ id: 1n }] });
}
const backup = (...args: readonly string[]) => run(['backup', ...args, '-e', fakeMember.address]);

describe('backup', () => {
  test('backup writes a file that only its owner can read, and describes it', async () => {
    respondWith(whole);
    const ran = await backup(file);
    expect(ran).toMatchObject({ exitCode: 0, stdout: '' });
    expect(ran.stderr).toContain('contains the cluster at revision 14 (2.6 MiB)');
    expect(readFileSync(file).equals(bytes)).toBe(true);
    expect([statSync(file).mode & 0o777, readdirSync(folder)]).toEqual([0o600, ['a.backup']]);
    expect(JSON.parse((await backup(file, '--force', '-o', 'json')).stdout)).toEqual({
      file,
      clusterId: 'c1',
      epoch: 3,
      revision: 14,
      bytes: bytes.length,
    });
  });

  test.each([
    ['has no master key', true, new FakeRefusal('FAILED_PRECONDITION', 'NOTHING_SEALED', 'no key')],
    ['does not show its keys', false, new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'no right')],
    ['has a master key', false, {}],
  ])('the backup of a member that %s warns that its values are readable: %s', async (_case, warns, keys) => {
    respondWith(whole);
    fakeMember.handlers['Cluster.Keys'] = () => keys;
    const { exitCode, stderr } = await backup(file);
    delete fakeMember.handlers['Cluster.Keys'];
    expect([exitCode, stderr.includes('can read all its values')]).toEqual([0, warns]);
  });

  test('backup replaces an existing file only with --force', async () => {
    writeFileSync(file, 'mine');
    respondWith(whole);
    expect(await backup(file)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('already exists and was not changed'),
    });
    expect(readFileSync(file, 'utf8')).toBe('mine');
    expect((await backup(file, '--force')).exitCode).toBe(0);
    expect(readFileSync(file).equals(bytes)).toBe(true);
  });

  test.each([
    ['that ends early', [start, ...chunks.map(chunk)], 'it ended after'],
    ['with a missing part', [start, chunk(chunks[0]!), end], 'bytes arrived'],
    [
      'with a wrong checksum',
      [start, ...chunks.map((each) => chunk(Buffer.from(each).fill(0, 0, 1))), end],
      'the checksum is wrong',
    ],
    ['that starts with unknown data', [chunk(chunks[0]!)], 'the first message does not describe the backup'],
  ])('backup removes an incomplete file %s, and keeps the old file', async (_what, responses, message) => {
    writeFileSync(file, 'mine');
    respondWith(responses);
    expect(await backup(file, '--force')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) });
    expect([readFileSync(file, 'utf8'), readdirSync(folder)]).toEqual(['mine', ['a.backup']]);
  });

  test('backup leaves no file if the member rejects the call or the directory does not exist', async () => {
    fakeMember.handlers['Cluster.Backup'] = () =>
      new FakeRefusal('RESOURCE_EXHAUSTED', 'BACKUP_NO_ROOM', 'the disk has too little free space');
    expect(await backup(file)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('too little free space') });
    respondWith(whole);
    expect(await backup(join(folder, 'none', 'a'))).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('(ENOENT). The incomplete file was removed'),
    });
    expect(readdirSync(folder)).toEqual([]);
  });

  test('backup - writes to standard output, but not to a terminal', async () => {
    respondWith(whole);
    const ran = await backup('-');
    expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
    expect(Buffer.from(ran.stdout, 'latin1').equals(bytes)).toBe(true);
    expect(await run(['backup', '-', '-e', fakeMember.address], { stdoutIsTerminal: true })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('cannot be written to a terminal'),
    });
  });

  test('an interrupted backup leaves no file', async () => {
    respondWith(whole);
    const interrupted = AbortSignal.abort();
    expect((await run(['backup', file, '-e', fakeMember.address], { interrupted })).exitCode).toBe(1);
    expect(existsSync(file)).toBe(false);
    expect(readdirSync(folder)).toEqual([]);
  });
});

test('backup verify explains why a file is not a valid backup, with exit code 1', async () => {
  writeFileSync(file, 'DB_URL=x');
  expect(await run(['backup', 'verify', file])).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining('it is not a backup that this version can read'),
  });
  expect(await run(['backup', 'verify', join(folder, 'none')])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('it cannot be read (ENOENT)'),
  });
});
