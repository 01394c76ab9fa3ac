import { once } from 'node:events';
import { closeSync, existsSync, openSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { featureLevelMax, positionOf, type StateHashes } from '@env-cli/environments';
import { encodeClusterIdentity, metaKeys, readClusterIdentity } from '@env-cli/keyspace';
import { openState } from '@env-cli/store-lmdb';
import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { describeWhere, linuxMissing } from '../../../../test/support/capability.ts';
import { internalProposal } from '../calls/requests/internal-proposal.ts';
import { storePositionOf } from './snapshots/store-position.ts';
import { clusterOf, members, revisionAt, written } from './testing/suite-members.ts';
import { readNeed, setProposal, testDeadline, type TestMembers } from './testing/test-members.ts';

describe('a cluster of three members', () => {
  clusterOf(3, () => members.startAll());

  test('every member accepts writes and reads with every consistency', async () => {
    const leader = await members.leader();
    const follower = await members.follower();
    const first = await leader.propose(setProposal('a/b', 'ONE', '1'), testDeadline());
    expect(first.result).toMatchObject({ kind: 'applied', revision: 1 });
    const second = await follower.propose(setProposal('a/b', 'TWO', '2'), testDeadline());
    expect(second.result).toMatchObject({ kind: 'applied', revision: 2 });
    for (const member of members.running) {
      expect(await revisionAt(member)).toBe(2);
      const seen = await member.read(readNeed('any', second.appliedIndex), (tables) => positionOf(tables).appliedIndex);
      expect(seen).toBeGreaterThanOrEqual(second.appliedIndex);
      const fresh = { freshness: { kind: 'fresh-within', maxLagMs: 1_000 }, appliedIndex: 0, deadline: testDeadline() } as const;
      expect(await member.read(fresh, (tables) => positionOf(tables).revision)).toBe(2);
      expect(member.view().members).toHaveLength(3);
      expect(member.view().leaderApiAddress).toBe(`127.0.0.1:${7370 + leader.identity.memberId}`);
    }
  });

  test('a thousand concurrent writes get one result each, in the order of the log', async () => {
    const follower = await members.follower();
    const writes = Array.from({ length: 1_000 }, (_, place) =>
      follower.propose(setProposal(`e/${place % 7}`, 'V', String(place)), testDeadline()),
    );
    const applied = await Promise.all(writes);
    const revisions = applied.map(({ result }) => (result.kind === 'applied' ? result.revision : 0));
    expect(new Set(revisions).size).toBe(1_000);
    expect(await revisionAt(follower)).toBe(Math.max(...revisions));
  });

  test('a leader keeps leadership while API threads are blocked for longer than an election timeout', async () => {
    const leader = await members.leader();
    const { term } = leader.view();
    // All three members use this thread as their API thread.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500);
    await revisionAt(leader);
    expect(leader.view()).toMatchObject({ role: 'leader', term });
  });

  test('members have equal state hashes at an equal index', async () => {
    const leader = await members.leader();
    const mark = { ...setProposal('a', 'V', '1'), body: { kind: 'mark-hashes' } } as const;
    const hashReports = members.running.map((member) => {
      const { promise, resolve } = Promise.withResolvers<StateHashes>();
      return { promise, end: member.onHashes(resolve) };
    });
    const { appliedIndex } = await leader.propose(mark, testDeadline());
    const hashes = await Promise.all(hashReports.map(({ promise }) => promise));
    for (const { end } of hashReports) end();
    expect(hashes[0]!.index).toBe(appliedIndex);
    expect(hashes[1]).toEqual(hashes[0]);
    expect(hashes[2]).toEqual(hashes[0]);
  });

  test('a cluster keeps its data when all members restart', async () => {
    const { result } = await (await members.leader()).propose(setProposal('a', 'LAST', '1'), testDeadline());
    await Promise.all([1, 2, 3].map((memberId) => members.stop(memberId)));
    // A member of a cluster starts without `bootstrap`.
    await Promise.all([1, 2, 3].map((memberId) => members.start(memberId, { bootstrap: null })));
    expect(result).toEqual({ kind: 'applied', revision: await revisionAt(await members.follower()) });
  });

  test('a member of another cluster is refused on both sides and does not disturb the cluster', async () => {
    const leader = await members.leader();
    const { term } = leader.view();
    const { memberId } = (await members.follower()).identity;
    await members.stop(memberId);
    const { bootstrap, dataDir } = members.options(memberId);
    const abort = new AbortController();
    const foreign = members.start(memberId, {
      dataDir: `${dataDir}-foreign`,
      bootstrap: { members: bootstrap!.members, token: 'another' },
      signal: abort.signal,
    });
    await until(() => members.logs.find((line) => /belongs to another cluster/.test(line)));
    abort.abort();
    await expect(foreign).rejects.toThrow(/aborted/);
    expect(leader.view().term).toBe(term);
    await written('a', '1');
    await members.start(memberId);
  });

  test('a member with a wiped disk is refused, with and without bootstrap', async () => {
    const wiped = (await members.follower()).identity.memberId;
    await members.stop(wiped);
    rmSync(members.options(wiped).dataDir, { recursive: true });
    await expect(members.start(wiped, { bootstrap: null })).rejects.toThrow(
      /it is empty, and the member was not started with --bootstrap.*first start.*part of a cluster/s,
    );
    await expect(members.start(wiped)).rejects.toThrow(/was wiped.* unused id/s);
    // A second start finds the new data directory of the first one.
    await expect(members.start(wiped)).rejects.toThrow(/was wiped/);
    await written('a', '2');
  });
});

describe('a killed member', () => {
  clusterOf(3, async () => {
    const forked = members.fork(3);
    await Promise.all([members.start(1), members.start(2), forked]);
    killed = await forked;
  });
  let killed: Awaited<ReturnType<TestMembers['fork']>>;

  test('a cluster continues after kill -9 of a member, and the member catches up after its restart', async () => {
    await written('a', '1');
    await members.kill(killed);
    await written('a', '2');
    const restarted = await members.start(3);
    expect(await revisionAt(restarted)).toBe(2);
    await until(() => restarted.view().members.every(({ connected }) => connected));
  });
});

describe('a cluster of one member', () => {
  clusterOf(3, () => Promise.resolve());

  test('a member reports if its peer port is in use', async () => {
    await members.start(1, { bootstrap: { members: [members.options(1).bootstrap!.members[0]!] } });
    const taken = members.options(1).peerListen;
    await expect(
      members.start(2, { peerListen: taken, bootstrap: { members: [{ memberId: 2, address: 'localhost:1' }] } }),
    ).rejects.toMatchObject({
      code: 'peer-address-unavailable',
      message: expect.stringContaining('cannot bind to the peer address'),
    });
    await members.stop(1);
  });

  test('a single member reports applied revisions and its leadership', async () => {
    const member = await members.start(1, { bootstrap: { members: [members.options(1).bootstrap!.members[0]!] } });
    const terms: (number | null)[] = [];
    member.onLeadership((leading) => terms.push(leading?.term ?? null));
    await until(() => terms[0]);
    const revisions: number[] = [];
    const end = member.onApplied((revision) => revisions.push(revision));
    await member.propose(setProposal('a', 'V', '1'), testDeadline());
    await member.propose(setProposal('a', 'V', '2'), testDeadline());
    await until(() => revisions.find((revision) => revision === 2));
    end();
    await member.propose(setProposal('a', 'V', '3'), testDeadline());
    expect(await revisionAt(member)).toBe(3);
    expect(revisions.at(-1)).toBe(2);
    await members.stop(1);
    expect(terms).toEqual([expect.any(Number), null]);
    await expect(member.stopped).resolves.toBeUndefined();
    await expect(member.propose(setProposal('a', 'V', '4'), testDeadline())).rejects.toMatchObject({ code: 'stopping' });
    await expect(member.read(readNeed('any'), () => 0)).rejects.toMatchObject({ code: 'stopping' });
  });

  test('a stopped member reports no further leadership, although its threads are still running', async () => {
    const member = await members.start(1, { tickMs: 5 });
    const terms: (number | null)[] = [];
    member.onLeadership((leading) => {
      terms.push(leading?.term ?? null);
      // Blocks this thread for twenty ticks. The consensus thread sends new views in this time.
      if (leading === null) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    });
    await until(() => terms[0]);
    await member.propose(setProposal('a', 'V', 'ended'), testDeadline());
    await members.stop(1);
    expect(terms).toEqual([expect.any(Number), null]);
  });

  test('a single member needs no vote of a member that is not in the configuration yet, also after a restart', async () => {
    const bootstrap = { members: [members.options(3).bootstrap!.members[2]!] };
    const member = await members.start(3, { bootstrap });
    const added = { memberId: 4, diskId: new Uint8Array(16).fill(4), address: 'localhost:1' };
    // `member add` may be interrupted before its next step.
    const { result } = await member.propose(
      internalProposal({ kind: 'add-member', member: added }, { principal: 'member 3' }),
      testDeadline(),
    );
    expect(result.kind).toBe('applied');
    await members.stop(3);
    const again = await members.start(3, { bootstrap: null });
    expect(await again.propose(setProposal('a', 'V', '1'), testDeadline())).toMatchObject({ result: { kind: 'applied' } });
    expect(again.view().members.map(({ memberId, takesPart }) => [memberId, takesPart])).toEqual([
      [3, true],
      [4, false],
    ]);
    await members.stop(3);
  });

  test('a command above the feature level of the cluster is not written to the log', async () => {
    const member = await members.start(1);
    const before = await member.propose(setProposal('a', 'V', '5'), testDeadline());
    const later = { ...setProposal('a', 'V', '6'), level: featureLevelMax + 1 };
    const refusal = { code: 'level-too-low', needed: featureLevelMax + 1, level: featureLevelMax };
    expect((await member.propose(later, testDeadline())).result).toEqual({ kind: 'refused', refusal });
    const after = await member.propose(setProposal('a', 'V', '7'), testDeadline());
    expect([before.result.kind, after.result.kind]).toEqual(['applied', 'applied']);
    expect(after.appliedIndex).toBe(before.appliedIndex + 1);
  });

  test('a member refuses a state with an unsupported feature level and names the next step', async () => {
    const { clusterId } = members.running[0]!.identity;
    await members.stop(1);
    const { dataDir } = members.options(1);
    const store = await openState(dataDir, {
      owner: { clusterId, memberId: 1 },
      readPosition: storePositionOf,
      mapBytes: 2 ** 30,
    });
    store.transact((tables) => {
      const later = { ...readClusterIdentity(tables)!, featureLevel: featureLevelMax + 1 };
      tables.put('meta', metaKeys.cluster, encodeClusterIdentity(later));
    });
    await store.stop();
    await expect(members.start(1)).rejects.toMatchObject({
      code: 'feature-level',
      message: expect.stringContaining(
        `its state has feature level ${featureLevelMax + 1}, but this version supports only up to ${featureLevelMax}. Start the member with the version`,
      ),
    });
  });
});

/**
 * Replaces an open file with one that is not writable. The descriptor must not become free, because another thread could get it
 * for its next file and receive the writes for the log.
 */
function makeUnwritable(descriptor: number): void {
  const others: number[] = [];
  closeSync(descriptor);
  for (let opened = openSync('/dev/null', 'r'); opened !== descriptor; opened = openSync('/dev/null', 'r')) {
    others.push(opened);
    if (others.length > 1000) throw new Error(`descriptor ${descriptor} was opened by another thread`);
  }
  for (const other of others) closeSync(other);
}

// Threads share the open files of the process. Linux lists them.
describeWhere('a member whose log can no longer be written', linuxMissing, () => {
  clusterOf(1, () => members.start(1));

  test('a member that cannot write its log stops with the file and the next step', async () => {
    const [member] = members.running;
    await written('a', '1');
    for (const file of readdirSync('/proc/self/fd')) {
      const path = existsSync(`/proc/self/fd/${file}`) ? readlinkSync(`/proc/self/fd/${file}`) : '';
      if (path.startsWith(members.directory) && path.includes('/log/')) makeUnwritable(Number(file));
    }
    const lost = member!.propose(setProposal('a', 'V', '2'), testDeadline());
    await expect(lost).rejects.toMatchObject({ code: 'outcome-unknown' });
    await expect(member!.stopped).rejects.toThrow(/member-1\/log.* failed .*Check the disk/s);
    await expect(member!.propose(setProposal('a', 'V', '3'), testDeadline())).rejects.toMatchObject({ code: 'stopping' });
  });
});

describe('a member without a quorum', () => {
  clusterOf(3, () => members.startAll());

  test('without a quorum, a member refuses writes as not proposed and executes only local reads', async () => {
    const [survivor] = members.running;
    await Promise.all([members.stop(2), members.stop(3)]);
    await until(() => survivor!.view().leaderId === null);
    await expect(survivor!.propose(setProposal('a', 'V', '1'), testDeadline())).rejects.toMatchObject({ code: 'no-leader' });
    await expect(revisionAt(survivor!)).rejects.toMatchObject({ code: 'no-leader' });
    const fresh = { freshness: { kind: 'fresh-within', maxLagMs: 50 }, appliedIndex: 0, deadline: testDeadline() } as const;
    await expect(survivor!.read(fresh, () => 0)).rejects.toMatchObject({ code: 'too-stale' });
    expect(await revisionAt(survivor!, 'any')).toBe(0);
    await expect(survivor!.propose(setProposal('a', 'V', '1'), performance.now() - 1)).rejects.toMatchObject({
      code: 'deadline-exceeded',
    });
    // Each refusal is counted by its reason.
    expect(await survivor!.metrics()).toMatchObject({
      'api_proposals_failed_total{reason="no-leader"}': 1,
      'api_proposals_failed_total{reason="deadline-exceeded"}': 1,
      'api_proposals_failed_total{reason="outcome-unknown"}': 0,
    });
  });
});

describe('a failing start', () => {
  clusterOf(1, () => Promise.resolve());

  test.each([
    ['state', 1, 'apply-worker'],
    ['consensus', 2, 'consensus-worker'],
  ])('the start of a member fails with the name of the thread if its %s thread exits', async (_what, endThread, name) => {
    const child = members.forkOnly(1, { stderr: 'pipe', endThread });
    let output = '';
    child.stderr!.setEncoding('utf8').on('data', (text: string) => (output += text));
    expect(await once(child, 'close')).toEqual([1, null]);
    expect(output).toContain(`the thread ${name} exited unexpectedly`);
  });
});

describe('a failing last checkpoint', () => {
  clusterOf(1, () => members.start(1));

  test('a member reports a failed last checkpoint after it has closed everything', async () => {
    const [member] = members.running;
    await written('a', '1');
    const { dataDir } = members.options(1);
    // Wait for the checkpoint of the idle member, so that the next one is the last.
    const checkpointed = async () => (await member!.metrics())['store_checkpoint_index'];
    await until(async () => (await checkpointed()) === member!.view().appliedIndex);
    for (const name of readdirSync(dataDir).filter((found) => found.startsWith('state-'))) {
      rmSync(join(dataDir, name), { recursive: true });
    }
    await expect(member!.stop(1_000)).rejects.toThrow(/A checkpoint failed at .*CHECKPOINT/);
    await expect(member!.stopped).rejects.toThrow(/A checkpoint/);
  });
});
