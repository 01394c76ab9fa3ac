import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { readAccessRules } from '@env-cli/access';
import { type MemoryTables, readProgress } from '@env-cli/keyspace';
import { encodeState, stateLabel, stateVariable } from '@env-cli/rotation';
import { checkBackup } from '@env-cli/snapshot-file';
import { DataDirectory, DataDirectoryRefused, openState, spool } from '@env-cli/store-lmdb';

import { describeWhere } from '../../../../../test/support/capability.ts';
import { readOptions } from '../../base/options/read.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { readRestoredMark, restoreBootstrapIdOf } from '../../member/bootstrap/restored-mark.ts';
import { storePositionOf } from '../../member/snapshots/store-position.ts';
import { setProposal, testDeadline } from '../../member/testing/test-members.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { Program } from '../../testing/program.ts';
import { restoreMember } from './restore-member.ts';
import { runRestore } from './restore-program.ts';

const clusterId = new Uint8Array(16).fill(0xc1);
const members = [{ memberId: 1, address: '127.0.0.1:1' }];
const mapBytes = 2 ** 28;

let folder: string;
let backup: string;
let dataDir: string;
let member: FakeMember;

beforeAll(async () => {
  member = FakeMember.alone();
  for (let i = 0; i < 20; i++) await member.propose(setProposal(`shop/${i % 7}`, `V${i}`, `value ${i}`), testDeadline());
});
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-restore-'));
  backup = join(folder, 'a.backup');
  dataDir = join(folder, 'm1');
  await member.backUp(backup);
});
afterEach(() => rmSync(folder, { recursive: true }));

const restore = (from = backup) => restoreMember({ from, dataDir, memberId: 1, members, mapBytes });

async function refusalOf(work: Promise<unknown>): Promise<{ readonly code: string; readonly message: string }> {
  return work.then(
    () => ({ code: 'none', message: '' }),
    (error: { readonly code: string; readonly message: string }) => error,
  );
}

/** Returns whether a member would start with the data directory, according to its files. */
function openCode(): string {
  try {
    DataDirectory.open(dataDir, { bootstrapped: true, reserveBytes: 0 }).close();
    return 'opened';
  } catch (error) {
    if (!(error instanceof DataDirectoryRefused)) throw error;
    return error.code;
  }
}

describe('backup files', () => {
  test('the verification of a backup returns its revision, cluster and size', async () => {
    expect(await checkBackup(backup)).toMatchObject({
      clusterId: 'c1'.repeat(16),
      epoch: 1,
      revision: 20,
      compactedRevision: 0,
      environments: 7,
      memberId: 1,
      bytes: readFileSync(backup).length,
    });
  });

  test('a backup is refused with any changed byte, truncated, or with additional data', async () => {
    const whole = readFileSync(backup);
    const path = join(folder, 'damaged');
    for (let at = 0; at < whole.length; at++) {
      const flipped = Buffer.from(whole);
      flipped[at] = flipped[at]! ^ 0x10;
      for (const damaged of at % 5 === 0 ? [flipped, whole.subarray(0, at)] : [flipped]) {
        writeFileSync(path, damaged);
        expect((await refusalOf(checkBackup(path))).code).toMatch(/^backup-(damaged|foreign)$/);
      }
    }
    for (const tail of [Buffer.of(0), whole]) {
      writeFileSync(path, Buffer.concat([whole, tail]));
      expect(await refusalOf(checkBackup(path))).toMatchObject({
        code: 'backup-damaged',
        message: expect.stringContaining('after its end'),
      });
    }
  });

  test('a file that is not a backup is refused with its actual kind', async () => {
    const path = join(folder, 'other');
    for (const bytes of ['', '\n', 'DB_URL=postgres://', Buffer.alloc(100_000), JSON.stringify({ a: 1 })]) {
      writeFileSync(path, bytes);
      expect(await refusalOf(checkBackup(path))).toMatchObject({
        code: 'backup-foreign',
        message: expect.stringContaining('Nothing was changed'),
      });
    }
    rmSync(path);
    await spool(path, member.tables, { clusterId, position: storePositionOf(member.tables), backup: null });
    expect(await refusalOf(checkBackup(path))).toMatchObject({
      code: 'backup-foreign',
      message: expect.stringContaining('a snapshot for another member'),
    });
    expect((await refusalOf(checkBackup(join(folder, 'none')))).code).toBe('backup-unreadable');
    expect((await refusalOf(checkBackup(folder))).code).toBe('backup-unreadable');
  });

  test('a backup with rows that do not match the table hashes is refused, even with correct checksums', async () => {
    for (const table of ['environments', 'changes'] as const) {
      const tables: MemoryTables = member.tables.clone();
      const [row] = tables.range(table, { limit: 1 });
      tables.remove(table, row!.key);
      const path = join(folder, table);
      const mark = { takenAtMs: 0, memberId: 3, version: '1' };
      await spool(path, tables, { clusterId, position: storePositionOf(tables), backup: mark });
      const refusal = await refusalOf(checkBackup(path));
      expect(refusal).toMatchObject({
        code: 'backup-state-differs',
        message: expect.stringContaining(`the rows of ${table} do not`),
      });
      expect(await refusalOf(restore(path))).toMatchObject({ code: 'backup-state-differs' });
      expect(existsSync(dataDir)).toBe(false);
    }
  });
});

describe('restores of a member', () => {
  test('a restore of a damaged backup leaves no files', async () => {
    const whole = readFileSync(backup);
    const path = join(folder, 'damaged');
    for (let part = 0; part < 24; part++) {
      const at = Math.floor((part * whole.length) / 24);
      const flipped = Buffer.from(whole);
      flipped[at] = flipped[at]! ^ 1;
      for (const damaged of [flipped, whole.subarray(0, at)]) {
        writeFileSync(path, damaged);
        expect((await refusalOf(restore(path))).code).toMatch(/^backup-(damaged|foreign)$/);
        expect(existsSync(dataDir)).toBe(false);
      }
    }
  });

  test('a restored data directory belongs to one member', async () => {
    const { revision, backup: facts } = await restore();
    expect([revision, facts.environments]).toEqual([20 + 2 ** 32, 7]);
    expect(readdirSync(dataDir).toSorted()).toEqual(['CURRENT', 'identity', 'lock', 'restored', 'state-000001']);
    expect(openCode()).toBe('opened');
    // A restored directory without its state is not accepted as empty.
    rmSync(join(dataDir, 'CURRENT'));
    expect(openCode()).toBe('directory-incomplete');
  });

  test('a restore needs a new or empty directory and changes no other one', async () => {
    mkdirSync(dataDir, { mode: 0o700 });
    await restore();
    const before = readdirSync(dataDir);
    expect(await refusalOf(restore())).toMatchObject({
      code: 'directory-used',
      message: expect.stringContaining('Nothing was changed'),
    });
    expect(readdirSync(dataDir)).toEqual(before);
    expect(openCode()).toBe('opened');
    rmSync(dataDir, { recursive: true });
    mkdirSync(dataDir, { mode: 0o700 });
    writeFileSync(join(dataDir, 'mine.txt'), 'mine');
    expect((await refusalOf(restore())).code).toBe('directory-used');
    expect(readdirSync(dataDir).filter((name) => name !== 'lock')).toEqual(['mine.txt']);
  });

  test('a restore accepts the reserve that a refused start has left', async () => {
    mkdirSync(dataDir, { mode: 0o700 });
    writeFileSync(join(dataDir, 'reserve'), '');
    await restore();
    expect(openCode()).toBe('opened');
  });

  test('a restore reports its progress', async () => {
    const seen: number[] = [];
    await restoreMember({
      from: backup,
      dataDir,
      memberId: 1,
      members,
      mapBytes,
      progress: (read, size) => seen.push(read / size),
    });
    expect(seen.at(-1)).toBe(1);
  });
});

/** A larger backup, so that the restore takes some time. */
async function largeBackup(): Promise<string> {
  const large = FakeMember.alone();
  for (let i = 0; i < 40; i++) await large.propose(setProposal(`big/${i}`, 'V', String(i % 10).repeat(200_000)), testDeadline());
  const path = join(folder, 'large.backup');
  await large.backUp(path);
  return path;
}

const args = (from: string): string[] => [
  'restore',
  `--from=${from}`,
  '--member-id=1',
  `--data-dir=${dataDir}`,
  '--members=1=127.0.0.1:1',
  '--map-size=256MiB',
];

test('after kill -9, a restored directory is either complete or refused, and a new restore accepts it', async () => {
  const from = await largeBackup();
  const met = new Set<string>();
  for (let moment = 1; moment <= 32; moment += moment < 8 ? 1 : 6) {
    mkdirSync(dataDir, { mode: 0o700 });
    const changes = watch(dataDir, { recursive: true });
    const program = new Program(args(from));
    let seen = 0;
    changes.on('change', () => {
      if (++seen === moment) program.child.kill('SIGKILL');
    });
    await program.exited;
    changes.close();
    const code = openCode();
    met.add(code);
    // The restore was killed before its start, during its work, or after its end.
    expect(['directory-wiped', 'restore-unfinished', 'opened']).toContain(code);
    if (code !== 'opened') await restore(from);
    expect(openCode()).toBe('opened');
    rmSync(dataDir, { recursive: true });
  }
  expect(met).toContain('restore-unfinished');
});

async function run(given: readonly string[]): Promise<{ readonly code: number | null; readonly said: string }> {
  const program = new Program(given);
  return { code: await program.exited, said: program.output };
}

test('the restore command reports its result and exit code', async () => {
  expect(await run(args(backup))).toMatchObject({
    code: 0,
    said: expect.stringMatching(
      /member 1 is restored in .* revision 20, 7 environments\.[^]*1\. Before the start, stop each[^]*2\. Start the member/,
    ),
  });
  expect(await run(args(backup))).toMatchObject({
    code: 4,
    said: expect.stringContaining('a restore needs an empty directory'),
  });
  expect(await run(['restore', '--member-id=1'])).toMatchObject({
    code: 2,
    said: expect.stringContaining('restore needs --from FILE'),
  });
  expect(await run(['restore', '--from', backup, '--member-id=2', '--members=1=127.0.0.1:1'])).toMatchObject({
    code: 2,
    said: expect.stringContaining('does not contain member 2'),
  });
  expect(await run(['restore', '--from=/dev/null', `--data-dir=${join(folder, 'x')}`])).toMatchObject({
    code: 4,
    said: expect.stringContaining('it is a pipe or a device'),
  });
});

const canMount = process.platform === 'linux' && process.getuid?.() === 0 && mountsTmpfs();

describeWhere('a full disk', canMount ? null : 'no small disk can be mounted', () => {
  test('a restore on a full disk reports the reason and leaves no files', async () => {
    const from = await largeBackup();
    const disk = join(folder, 'disk');
    mkdirSync(disk);
    expect(spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', disk]).status).toBe(0);
    try {
      dataDir = join(disk, 'm1');
      const program = new Program(args(from));
      expect(await program.exited).toBe(4);
      expect(program.output).toMatch(
        /the backup could not be restored: the disk is full\. Free at least as much space .* No files remain there/,
      );
      expect(readdirSync(disk)).toEqual([]);
      await restore(backup);
    } finally {
      spawnSync('umount', ['--lazy', disk]);
    }
  });
});

function mountsTmpfs(): boolean {
  const scratch = mkdtempSync(join(tmpdir(), 'env-cli-mount-'));
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', scratch]).status === 0;
  if (mounted) spawnSync('umount', [scratch]);
  rmSync(scratch, { recursive: true });
  return mounted;
}

test('a member of a drill has another bootstrap id than an ordinary member from the same backup', async () => {
  const ids = [];
  for (const [name, isDrill] of [
    ['a', true],
    ['b', true],
    ['c', false],
  ] as const) {
    await restoreMember({ from: backup, dataDir: join(folder, name), memberId: 1, members, mapBytes, isDrill });
    ids.push(restoreBootstrapIdOf(readRestoredMark(join(folder, name))!));
  }
  expect(ids[0]).toEqual(ids[1]);
  expect(ids[0]).not.toEqual(ids[2]);
});

test('a restore on a terminal shows a progress bar and removes it at the end', async () => {
  const options = readOptions({
    args: ['--member-id=1', `--data-dir=${dataDir}`, '--members=1=127.0.0.1:1', '--map-size=256MiB'],
    env: {},
    readFile: () => '',
  });
  let output = '';
  await runRestore(backup, options.values, { isTTY: true, write: (text) => (output += text) });
  const lines = output.split('\r\u001B[2K');
  expect(lines.at(-2)).toBe(`${'█'.repeat(30)} 100 %  of ${backup}`);
  expect(lines.at(-1)).toMatch(/^member 1 is restored in /);
});

test('a restore names the rotations to run, and the lost tokens', async () => {
  const rotated = FakeMember.alone();
  const times = { sinceMs: 1, everyMs: 1, drainMs: 1 };
  const step = { phase: 'idle', generation: 1, user: 'a', mode: 'scheduled', isRepair: false, digest: '', stop: null } as const;
  const state = encodeState({ ...times, ...step, environment: 'shop/db', received: [] });
  const label = { kind: 'label', environment: 'rotations/db', set: [{ key: stateLabel, value: 'true' }], remove: [] } as const;
  for (const proposal of [
    setProposal('rotations/db', stateVariable, state),
    setProposal('unlabelled', 'TEXT', stateLabel),
    { ...setProposal('', '', ''), body: { kind: 'write', conditions: [], operations: [label] } } as const,
  ])
    await rotated.propose(proposal, testDeadline());
  rmSync(backup);
  await rotated.backUp(backup);
  const words = ['--member-id=1', `--data-dir=${dataDir}`, '--map-size=256MiB'];
  let output = '';
  await runRestore(backup, readOptions({ args: words, env: {}, readFile: () => '' }).values, {
    write: (text) => (output += text),
  });
  expect(output).toMatch(/'env-cli rotate -f FILE'.*\n +shop\/db \(state rotations\/db\)\n\d\. Tokens that .* are lost/);
});

describe('a backup of a cluster with access control', () => {
  beforeEach(async () => {
    const ruled = FakeMember.alone();
    const grant = { role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const;
    const edits = [
      { kind: 'give', grant: { ...grant, subject: 'alice' } },
      { kind: 'give', grant: { ...grant, subject: 'revoked-later' } },
      { kind: 'set-mode', mode: 'on' },
    ] as const;
    await ruled.propose(
      internalProposal({ kind: 'change-access', version: null, edits }, { principal: 'alice' }),
      testDeadline(),
    );
    rmSync(backup);
    await ruled.backUp(backup);
  });

  test('cannot be restored without a statement about its rules', async () => {
    expect(await refusalOf(restore())).toMatchObject({ code: 'access-unstated' });
    expect(existsSync(dataDir)).toBe(false);
  });

  test.each([
    [{ kind: 'keep' }, ['alice', 'revoked-later']],
    [{ kind: 'admin', name: 'bob' }, ['bob']],
  ] as const)('keeps its rules or gets a single administrator: %j', async (access, admins) => {
    await restoreMember({ from: backup, dataDir, memberId: 1, members, mapBytes, access });
    const owner = { clusterId, memberId: 1 };
    const store = await openState(dataDir, { owner, readPosition: storePositionOf, mapBytes });
    const rules = store.snapshot((tables) => readAccessRules(tables, readProgress(tables).accessVersion));
    await store.abandon();
    expect([rules.mode, rules.grants.map(({ subject }) => subject)]).toEqual(['on', admins]);
  });
});
