import { chmodSync, cpSync, existsSync, renameSync, rmSync } from 'node:fs';

import { readMembers } from '@env-cli/keyspace';
import { readSeenDisks } from '@env-cli/store-lmdb';
import { equalBytes } from '@env-cli/support';
import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import type { Member } from './member.ts';
import { clusterOf, members, revisionAt, written } from './testing/suite-members.ts';
import { readNeed } from './testing/test-members.ts';

/** Copies a data directory with its permissions. */
function copyDirectory(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  chmodSync(to, 0o700);
}

/** Replaces the data directory of a member with a copy and keeps the newer one. */
function replaceWithCopy(memberId: number, copy: string): void {
  const { dataDir } = members.options(memberId);
  renameSync(dataDir, `${dataDir}-newer`);
  copyDirectory(copy, dataDir);
}

function restoreNewest(memberId: number): void {
  const { dataDir } = members.options(memberId);
  rmSync(dataDir, { recursive: true });
  renameSync(`${dataDir}-newer`, dataDir);
}

/** Resolves once the other members have saved that the disk of a member contains all entries that it has applied. */
async function rememberedByOthers(member: Member): Promise<void> {
  const { memberId } = member.identity;
  const { appliedIndex } = member.view();
  const disks = await member.read(readNeed('any'), (tables) => readMembers(tables));
  const { diskId } = disks.find((each) => each.memberId === memberId)!;
  const others = [1, 2, 3].filter((other) => other !== memberId).map((other) => members.options(other).dataDir);
  const remembers = (dataDir: string): boolean =>
    readSeenDisks(dataDir).disks.some(
      (disk) => equalBytes(disk.diskId, diskId) && disk.incarnations.some(({ claimed }) => claimed.entryIndex >= appliedIndex),
    );
  await until(() => others.every(remembers));
}

/** Starts a member. Rejects when it refuses to start or stops. */
async function refused(memberId: number): Promise<unknown> {
  return members.start(memberId, { bootstrap: null }).then(
    (member) => member.stopped,
    (error: unknown) => Promise.reject(error),
  );
}

describe('an outdated copy of a data directory', () => {
  clusterOf(3, async () => {
    const abort = new AbortController();
    const alone = members.start(3, { signal: abort.signal });
    await until(() => existsSync(`${members.options(3).dataDir}/identity`));
    abort.abort();
    await alone.catch(() => undefined);
    copyDirectory(members.options(3).dataDir, `${members.options(3).dataDir}-forming`);
    await members.startAll();
  });

  const message = /has an older copy of its own disk .*but it (was|had) .*start the member with it\. Otherwise remove member/s;

  let old = 0;

  test('an outdated copy of a data directory is refused by members that know newer claims of the disk', async () => {
    old = (await members.follower()).identity.memberId;
    await written('a', '1');
    await members.stop(old);
    const copy = `${members.options(old).dataDir}-copy`;
    copyDirectory(members.options(old).dataDir, copy);
    const more = await members.start(old, { bootstrap: null });
    await written('a', '2');
    expect(await revisionAt(more)).toBe(2);
    await rememberedByOthers(more);
    await members.stop(old);
    replaceWithCopy(old, copy);
    await expect(refused(old)).rejects.toThrow(message);
    await members.stop(old);
    await written('a', '3');
  });

  test('an outdated copy of a data directory is refused after a restart of the other members (bug 28)', async () => {
    const others = [1, 2, 3].filter((memberId) => memberId !== old);
    await Promise.all(others.map((memberId) => members.stop(memberId)));
    await Promise.all(others.map((memberId) => members.start(memberId, { bootstrap: null })));
    await expect(refused(old)).rejects.toThrow(message);
    await members.stop(old);
  });

  test('a refused member can return with its newest data directory', async () => {
    restoreNewest(old);
    const back = await members.start(old, { bootstrap: null });
    await written('a', '4');
    expect(await revisionAt(back)).toBe(4);
  });

  test('a copy from before the bootstrap is refused', async () => {
    await written('a', '5');
    await members.stop(3);
    replaceWithCopy(3, `${members.options(3).dataDir}-forming`);
    // The copy does not contain the cluster id, so it needs `bootstrap`.
    await expect(members.start(3)).rejects.toThrow(/has an older copy of its own disk/);
    restoreNewest(3);
    await members.start(3);
    await written('a', '6');
  });
});

describe('a wiped cluster', () => {
  clusterOf(3, () => members.startAll());

  test('a cluster that is wiped and bootstrapped again has a new id', async () => {
    const before = (await members.leader()).identity.clusterId;
    for (const member of members.running) expect(member.identity.clusterId).toEqual(before);
    await Promise.all([1, 2, 3].map((memberId) => members.stop(memberId)));
    for (const memberId of [1, 2, 3]) rmSync(members.options(memberId).dataDir, { recursive: true });
    await members.startAll();
    for (const member of members.running) {
      expect(member.identity.clusterId).toEqual(members.running[0]!.identity.clusterId);
      expect(member.identity.clusterId).not.toEqual(before);
    }
  });
});

describe('an incomplete data directory', () => {
  clusterOf(3, () => members.startAll());

  test.each([['log'], ['CURRENT'], ['founding'], ['log', 'CURRENT', 'founding', 'state-000001', 'founder']])(
    'a data directory is refused if it lost %s',
    async (...missingFiles) => {
      const { memberId } = (await members.follower()).identity;
      await members.stop(memberId);
      const { dataDir } = members.options(memberId);
      copyDirectory(dataDir, `${dataDir}-whole`);
      for (const name of missingFiles) rmSync(`${dataDir}/${name}`, { recursive: true, force: true });
      for (const bootstrap of [null, members.options(memberId).bootstrap])
        await expect(members.start(memberId, { bootstrap })).rejects.toMatchObject({
          code: 'directory-incomplete',
          message: expect.stringMatching(/it belongs to cluster [0-9a-f]{32}, but these parts are missing: /),
        });
      rmSync(dataDir, { recursive: true });
      renameSync(`${dataDir}-whole`, dataDir);
      await members.start(memberId);
    },
  );
});
