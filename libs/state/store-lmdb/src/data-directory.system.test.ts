import { afterEach, describe, expect, test } from '@jest/globals';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

import { describeWhere, linuxMissing } from '../../../../test/support/capability.ts';
import { DataDirectory, markBootstrapped } from './data-directory.ts';
import { encodeIdentity, readIdentity } from './directory-identity.ts';
import { seal } from './sealed-bytes.ts';
import { DataDirectoryRefused } from './data-directory-refused.ts';
import { ChildProgram } from './testing/child-program.ts';
import { owner } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

const locker = new URL('testing/locker.worker.ts', import.meta.url);
const small = { reserveBytes: 65_536 };
const opened: DataDirectory[] = [];
afterEach(() => {
  for (const directory of opened.splice(0)) directory.close();
});

function open(path: string, bootstrapped = false): DataDirectory {
  const directory = DataDirectory.open(path, { ...small, bootstrapped });
  opened.push(directory);
  return directory;
}

function refusalOf(act: () => unknown): DataDirectoryRefused {
  try {
    act();
  } catch (error) {
    if (error instanceof DataDirectoryRefused) return error;
    throw error;
  }
  throw new Error('it was not refused');
}

/** A directory that a member claimed and closed. */
function claimed(): string {
  const path = join(temporaryDirectory(), 'data');
  const directory = DataDirectory.open(path, { ...small, bootstrapped: false });
  directory.claim({ ...owner, clusterId: null });
  directory.close();
  return path;
}

/** A directory of a bootstrapped member, with all required files. */
function bootstrappedDirectory(): string {
  const path = claimed();
  for (const name of ['founding', 'CURRENT']) writeFileSync(join(path, name), 'state-000001\n');
  for (const name of ['log', 'state-000001']) mkdirSync(join(path, name));
  writeFileSync(join(path, 'log', '0000000000000001.log'), '');
  markBootstrapped(path, owner.clusterId);
  return path;
}

describe('the access to a data directory', () => {
  test('a data directory is created with its parents, and only its owner can access it', () => {
    const path = join(temporaryDirectory(), 'var', 'lib', 'member');
    expect(open(path).identity).toBeNull();
    expect(statSync(path).mode & 0o777).toBe(0o700);
  });

  test.each(['750', '701', '777'])('permissions of 0%s are refused, with the command that corrects them', (permissions) => {
    const path = claimed();
    chmodSync(path, Number.parseInt(permissions, 8));
    const refusal = refusalOf(() => open(path, true));
    expect(refusal.code).toBe('directory-rights');
    expect(refusal.message).toContain(`its permissions are 0${permissions}`);
    expect(refusal.message).toContain(`chmod 700 ${path}`);
  });

  test('a path that is not a directory, or cannot be created, is refused', () => {
    const path = join(temporaryDirectory(), 'file');
    writeFileSync(path, '');
    expect(refusalOf(() => open(path)).code).toBe('directory-unusable');
    const below = refusalOf(() => open(join(path, 'below')));
    expect([below.code, below.path]).toEqual(['directory-unusable', join(path, 'below')]);
    expect(below.message).toContain('ENOTDIR');
    const loop = join(temporaryDirectory(), 'loop');
    symlinkSync(loop, loop);
    expect(refusalOf(() => open(loop)).code).toBe('directory-unusable');
  });
});

// Linux has this directory, but does not allow new files in it, even for root. Node's recursive `mkdir` never returns there.
describeWhere('where nothing can be made', linuxMissing, () => {
  test('a parent that allows no new directories is refused immediately', () => {
    expect(refusalOf(() => open('/proc/env-cli/data')).code).toBe('directory-unusable');
  });
});

describe('only one user of a data directory at a time', () => {
  test('a second process is refused until the first one has ended, even by kill -9', async () => {
    const path = claimed();
    const first = new ChildProgram(locker, [path]);
    expect(await first.line()).toBe('taken');
    const refusal = refusalOf(() => open(path));
    expect(refusal.code).toBe('directory-locked');
    expect(refusal.message).toContain('another process uses it');
    await first.kill();

    open(path);
    const second = new ChildProgram(locker, [path]);
    expect(await second.line()).toBe('directory-locked');
    await second.kill();
  });

  test('a second opening in the same process is refused, also from another thread', async () => {
    const path = claimed();
    const directory = open(path);
    expect(refusalOf(() => open(path)).code).toBe('directory-locked');
    const worker = new Worker(locker, { argv: [path] });
    expect(await once(worker, 'message')).toEqual(['directory-locked']);
    directory.close();
    open(path);
  });
});

describe('the owner of a data directory', () => {
  test('a reopened directory has the same identity', () => {
    const path = claimed();
    expect(open(path, true).identity).toEqual({ ...owner, clusterId: null });
    expect(open(bootstrappedDirectory(), true).identity).toEqual(owner);
  });

  test.each([
    ['cluster', { clusterId: new Uint8Array(16) }, 'other-cluster', '00000000000000000000000000000000'],
    ['member', { memberId: 8 }, 'other-member', 'it belongs to member 7, but this is member 8'],
    ['disk', { diskId: new Uint8Array(16).fill(1) }, 'other-disk', 'add a new member with an unused id'],
  ])('the directory of another %s is refused', (_whose, expected, code, message) => {
    const directory = open(bootstrappedDirectory(), true);
    directory.expect({});
    directory.expect(owner);
    const refusal = refusalOf(() => directory.expect(expected));
    expect(refusal.code).toBe(code);
    expect(refusal.message).toContain(message);
  });

  test('temporary files that a crash left behind are removed', () => {
    const path = claimed();
    for (const name of ['.new-0123', 'spool-0123']) writeFileSync(join(path, name), 'half');
    open(path, true);
    expect(readdirSync(path).toSorted()).toEqual(['identity', 'lock', 'reserve']);
  });

  test('an empty directory is accepted only for a bootstrap, and the refusal explains both possible reasons', () => {
    const path = claimed();
    rmSync(join(path, 'identity'));
    const refusal = refusalOf(() => open(path, true));
    expect(refusal.code).toBe('directory-wiped');
    expect(refusal.message).toMatch(/first start of a new cluster.* with --bootstrap.*--members=1=HOST:PORT/);
    expect(refusal.message).toMatch(/part of a cluster.*--data-dir.*Remove this member from the cluster/);
    expect(open(path, false).identity).toBeNull();
  });

  const parts = ['log', 'state-000001', 'CURRENT', 'founding'];
  test.each([
    ['log', ['log'], 'Remove this member from the cluster'],
    ['state', ['state-000001'], "Run 'env-cli-server repair'"],
    ['state and CURRENT', ['state-000001', 'CURRENT'], "Run 'env-cli-server repair'"],
    ['CURRENT', ['CURRENT'], 'If state-000001 is intact, write its name into CURRENT'],
    ['founding', ['founding'], 'from the data directory of another member'],
    ['log, state, CURRENT and first entry', parts, 'Remove this member from the cluster'],
  ])('a bootstrapped directory without its %s is refused (bug 28)', (_what, missing, next) => {
    for (const bootstrapped of [true, false]) {
      const path = bootstrappedDirectory();
      for (const name of missing) rmSync(join(path, name), { recursive: true });
      const refusal = refusalOf(() => open(path, bootstrapped));
      expect(refusal.code).toBe('directory-incomplete');
      expect(refusal.message).toContain(`${path}: it belongs to cluster ${'c1'.repeat(16)}, but these parts are missing: `);
      expect(refusal.message).toContain(next);
    }
  });

  test('a bootstrapped directory with an empty log is refused', () => {
    const path = bootstrappedDirectory();
    rmSync(join(path, 'log', '0000000000000001.log'));
    expect(refusalOf(() => open(path)).message).toContain('these parts are missing: log');
  });

  test('a directory with a log, but without a cluster id and first entry, is refused', () => {
    const path = bootstrappedDirectory();
    writeFileSync(join(path, 'identity'), encodeIdentity({ ...owner, clusterId: null }));
    // The state after a crash between the creation of all files and the update of the identity.
    open(path, true).close();
    rmSync(join(path, 'founding'));
    expect(refusalOf(() => open(path)).code).toBe('directory-incomplete');
  });

  test('the member list of a bootstrap can change until the member follows a coordinator', () => {
    const path = claimed();
    const other = new Uint8Array(16).fill(0xf2);
    const directory = open(path);
    directory.setBootstrapId(other);
    expect(readIdentity(path)).toEqual({ ...owner, clusterId: null, bootstrapId: other });
    writeFileSync(join(path, 'founder'), '');
    directory.setBootstrapId(other);
    const refusal = refusalOf(() => directory.setBootstrapId(owner.bootstrapId));
    expect(refusal.code).toBe('other-forming');
    expect(refusal.message).toContain('Start the member with its first member list and token');
  });

  test.each(['log', 'state-000001', 'CURRENT'])('a directory with %s but no identity is refused', (name) => {
    const path = claimed();
    rmSync(join(path, 'identity'));
    mkdirSync(join(path, name));
    const refusal = refusalOf(() => open(path, false));
    expect(refusal.code).toBe('identity-missing');
    expect(refusal.message).toContain(name);
  });

  test('an identity with a changed byte, or a truncated one, is refused', () => {
    const path = bootstrappedDirectory();
    const file = join(path, 'identity');
    const bytes = readFileSync(file);
    for (let at = 0; at < bytes.length; at++) {
      const changed = Uint8Array.from(bytes).fill(bytes.readUInt8(at) ^ 0x10, at, at + 1);
      for (const damaged of [changed, bytes.subarray(0, at)]) {
        writeFileSync(file, damaged);
        expect(refusalOf(() => readIdentity(path)).code).toBe('identity-damaged');
      }
    }
    writeFileSync(file, bytes);
    expect(readIdentity(path)).toEqual(owner);
  });

  test('an identity of an earlier or a later build is refused', () => {
    const path = bootstrappedDirectory();
    for (const [format, message] of [
      [1, 'an earlier build (format 1, but this build reads format 2). Use the build that wrote it'],
      [3, 'a later build (format 3, but this build reads format 2). Start the member with that build'],
    ] as const) {
      writeFileSync(
        join(path, 'identity'),
        seal({ magic: 'envcliID', format }, (writer) => writer.u32(7)),
      );
      const refusal = refusalOf(() => open(path));
      expect(refusal.code).toBe('identity-format');
      expect(refusal.message).toContain(message);
    }
  });

  test('a log that begins after the end of the state is refused', () => {
    const directory = open(claimed(), true);
    directory.expectLogFrom(1, 0);
    directory.expectLogFrom(101, 100);
    directory.expectLogFrom(5, 100);
    const refusal = refusalOf(() => directory.expectLogFrom(102, 100));
    expect(refusal.code).toBe('log-starts-later');
    expect(refusal.message).toContain('its log begins at index 102, but its state ends at 100');
  });
});

describe('the disk space reserve', () => {
  test('the reserve has all its disk blocks, and can be released and created again', () => {
    const path = claimed();
    const { reserve } = open(path, true);
    const file = join(path, 'reserve');
    expect(statSync(file).blocks * 512).toBeGreaterThanOrEqual(small.reserveBytes);
    expect([reserve.held, reserve.ensure()]).toEqual([true, true]);
    reserve.release();
    reserve.release();
    expect(reserve.held).toBe(false);
    expect([reserve.ensure(), reserve.held]).toEqual([true, true]);
    // A sparse file of the same length reserves no space.
    rmSync(file);
    writeFileSync(file, '');
    expect(reserve.held).toBe(false);
  });

  test('too little disk space for the reserve is refused, unless the reserve already exists', () => {
    const path = claimed();
    const reserveBytes = 2 ** 52;
    const refusal = refusalOf(() => DataDirectory.open(path, { bootstrapped: true, reserveBytes }));
    expect(refusal.code).toBe('no-space');
    expect(refusal.message).toContain(`the member needs ${2 * reserveBytes} to start: ${reserveBytes} as a reserve`);
    expect(refusal.message).toContain(`Free at least ${2 * reserveBytes} bytes`);
    // The lock was released.
    open(path, true);
  });
});
