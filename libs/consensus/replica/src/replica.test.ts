import { beforeEach, describe, expect, test } from '@jest/globals';
import { decodeEntryData } from '@env-cli/environments';
import type { Entry, Index } from '@env-cli/raft';

import { tickMs, VirtualCluster, type VirtualMember } from './testing/virtual-cluster.ts';
import type { TransferResult } from './pending-changes.ts';

let cluster: VirtualCluster;
let leader: VirtualMember;

beforeEach(async () => {
  cluster = new VirtualCluster();
  leader = await cluster.elect();
});

function follower(): VirtualMember {
  const [first] = cluster.followers;
  if (first === undefined) throw new Error('a cluster of one has no follower');
  return first;
}

async function logOf(member: VirtualMember): Promise<Entry[]> {
  return new Promise((resolve) => member.log.read(1 as Index, 1_000_000 as Index, 1e9, resolve));
}

describe('writes', () => {
  test('a write is applied on every member, and its result is returned where it was requested', async () => {
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
    await cluster.pass(2);
    expect(leader.events.results.get(1)?.result).toEqual({ kind: 'applied', revision: 1 });
    expect(cluster.members.map((member) => member.revision)).toEqual([1, 1, 1]);
    expect(follower().events.results.size).toBe(0);
  });

  test('a follower forwards a write, and returns the result when it has applied the write itself', async () => {
    const origin = follower();
    origin.applying = false;
    origin.replica.propose(origin.batch(2));
    await cluster.pass(2);
    expect(leader.revision).toBe(2);
    expect(origin.events.results.size).toBe(0);
    origin.applying = true;
    await cluster.settle();
    expect([...origin.events.results.keys()]).toEqual([1, 2]);
    expect(origin.events.refused.size).toBe(0);
  });

  test('a write is not acknowledged until a quorum has it on disk', async () => {
    for (const member of cluster.followers) member.syncing = false;
    leader.replica.propose(leader.batch(1));
    await cluster.pass(2);
    expect(leader.events.results.size).toBe(0);
    follower().syncing = true;
    await cluster.settle();
    expect(leader.events.results.size).toBe(1);
  });

  test('a member does not apply a write that its own log has not flushed', async () => {
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    await cluster.pass(2);
    expect(leader.events.results.size).toBe(0);
    leader.syncing = true;
    await cluster.settle();
    expect(leader.events.results.size).toBe(1);
  });
});

describe('the size of entries', () => {
  test('commands that arrive during a log write are proposed as one entry afterwards', async () => {
    const before = leader.lastIndex;
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    leader.replica.turn();
    for (let time = 0; time < 5; time++) {
      leader.replica.propose(leader.batch(3));
      leader.replica.turn();
    }
    leader.syncing = true;
    await cluster.pass(1);
    const entries = (await logOf(leader)).filter((entry) => entry.index > before);
    expect(entries.map((entry) => decodeEntryData(entry.data).commands.length)).toEqual([1, 15]);
    expect(leader.events.results.size).toBe(16);
  });

  test('an entry has at most 256 commands and 1 MiB, but one command may be larger', async () => {
    const before = leader.lastIndex;
    leader.replica.propose(leader.batch(300));
    leader.replica.propose(leader.batch(1, { commandBytes: 1_200_000 }));
    leader.replica.propose(leader.batch(3, { commandBytes: 400_000 }));
    await cluster.pass(1);
    const entries = (await logOf(leader)).filter((entry) => entry.index > before);
    expect(entries.map((entry) => decodeEntryData(entry.data).commands.length)).toEqual([256, 44, 1, 2, 1]);
    expect(leader.events.results.size).toBe(304);
  });

  test('entries contain the wall clock, and the time since the previous entry of the same leader', async () => {
    const before = leader.lastIndex;
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
    await cluster.pass(3);
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
    const stamps = (await logOf(leader)).filter((entry) => entry.index > before).map((entry) => decodeEntryData(entry.data));
    expect(stamps.map(({ deltaMs }) => deltaMs)).toEqual([0, 3 * tickMs]);
    expect(stamps[1]!.stampMs - stamps[0]!.stampMs).toBe(3 * tickMs);
  });
});

test('the leader proposes more and more entries for background work until a client writes', async () => {
  const entriesOfWork = async (): Promise<number> => {
    const before = leader.lastIndex;
    leader.replica.backgroundDue();
    // Further reports wait until the entries are applied.
    leader.replica.backgroundDue();
    await cluster.pass(2);
    return leader.lastIndex - before;
  };
  const counts: number[] = [];
  for (let time = 0; time < 5; time++) counts.push(await entriesOfWork());
  leader.replica.propose(leader.batch(1));
  await cluster.pass(2);
  expect([...counts, await entriesOfWork()]).toEqual([1, 2, 4, 8, 8, 1]);
});

describe('the state lags behind the log', () => {
  test.each([
    ['bytes', { unappliedBytesMax: 4_000_000 }],
    ['entries', { unappliedEntriesMax: 4 }],
  ])(
    'the leader proposes no more commands while too many %s are not applied, and refuses new ones later',
    async (_what, bound) => {
      cluster = new VirtualCluster({ limits: { ...bound, waitingCommandsMax: 2 } });
      leader = await cluster.elect();
      leader.applying = false;
      const before = leader.lastIndex;
      const late = cluster.nowMs + 20 * tickMs;
      for (let time = 0; time < 10; time++) {
        leader.replica.propose(leader.batch(1, { commandBytes: 1_000_000, deadlineMs: late }));
        await cluster.pass(1);
      }
      expect(leader.replica.metrics()).toMatchObject({ raft_last_index: before + 4, raft_commit_index: before + 4 });
      expect([...leader.events.refused.values()]).toEqual(Array(4).fill('too-busy'));
      // The command was refused before it was proposed. Without the limit, its outcome would be unknown.
      await cluster.pass(20);
      expect([...leader.events.refused].slice(4)).toEqual([5, 6].map((counter) => [counter, 'deadline-exceeded']));
      leader.applying = true;
      await cluster.pass(1);
      leader.replica.propose(leader.batch(1));
      await cluster.pass(1);
      expect([...leader.events.results.keys()]).toEqual([1, 2, 3, 4, 11]);
    },
  );
});

describe('writes without a result', () => {
  test('a write has an unknown outcome if its leader is deposed before the commit', async () => {
    cluster.cut(leader);
    leader.replica.propose(leader.batch(1));
    await cluster.pass(45);
    expect(leader.events.refused.get(1)).toBe('outcome-unknown');
    expect(cluster.leader).not.toBe(leader);
  });

  test('a write waits for a leader, and is refused before it is proposed if there is none', async () => {
    const lonely = follower();
    cluster.cut(lonely);
    await cluster.pass(30, [lonely]);
    lonely.replica.propose(lonely.batch(1));
    await cluster.pass(10, [lonely]);
    expect(lonely.events.refused.size).toBe(0);
    await cluster.pass(40, [lonely]);
    expect(lonely.events.refused.get(1)).toBe('no-leader');
    cluster.heal();
    await cluster.pass(30);
    expect(cluster.leader.revision).toBe(0);
  });

  test('a write is not proposed after its deadline', async () => {
    const late = cluster.nowMs - 1;
    leader.replica.propose(leader.batch(1, { deadlineMs: late }));
    await cluster.pass(2);
    expect(leader.events.refused.get(1)).toBe('deadline-exceeded');
    expect(leader.revision).toBe(0);
  });

  test('expired commands of a batch do not prevent the others', async () => {
    const batch = leader.batch(3);
    batch.deadlinesMs[1] = cluster.nowMs - 1;
    leader.replica.propose(batch);
    await cluster.pass(2);
    expect([...leader.events.results.keys()]).toEqual([1, 3]);
    expect([...leader.events.refused]).toEqual([[2, 'deadline-exceeded']]);
  });

  test('an expired command is reported immediately, even if others in its batch were proposed', async () => {
    const batch = leader.batch(3);
    batch.deadlinesMs[1] = cluster.nowMs - 1;
    leader.replica.propose(batch);
    await cluster.settle();
    expect([...leader.events.results.keys()]).toEqual([1, 3]);
    expect([...leader.events.refused]).toEqual([[2, 'deadline-exceeded']]);
  });

  test('a write is refused if too many commands wait', async () => {
    cluster = new VirtualCluster({ limits: { waitingCommandsMax: 10 } });
    leader = await cluster.elect();
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    leader.replica.turn();
    leader.replica.propose(leader.batch(8));
    leader.replica.propose(leader.batch(3));
    expect([...leader.events.refused.values()]).toEqual(['too-busy', 'too-busy', 'too-busy']);
    leader.syncing = true;
    await cluster.pass(1);
    expect(leader.events.results.size).toBe(9);
  });
});

describe('forwarded batches', () => {
  test('a member that is not the leader refuses a forwarded batch instead of forwarding it again', async () => {
    const [first, second] = cluster.followers as [VirtualMember, VirtualMember];
    const replies: unknown[] = [];
    cluster.post = (packet) => (replies.push(packet), true);
    first.replica.forwarded(second.id, { id: 7, term: first.events.view!.term, batch: second.batch(2) });
    await cluster.settle();
    expect(replies).toEqual([
      { kind: 'reply', from: first.id, to: second.id, reply: { id: 7, accepted: 0, code: 'not-leader' } },
    ]);
  });

  test('a batch that was forwarded to an earlier term is refused, so it is never proposed later', async () => {
    const origin = follower();
    const replies: unknown[] = [];
    const post = cluster.post.bind(cluster);
    cluster.post = (packet) => (packet.kind === 'reply' ? (replies.push(packet.reply), true) : post(packet));
    leader.replica.forwarded(origin.id, { id: 1, term: (leader.events.view!.term - 1) as never, batch: origin.batch(1) });
    await cluster.pass(1);
    expect(replies).toEqual([{ id: 1, accepted: 0, code: 'not-leader' }]);
    expect(leader.revision).toBe(0);
  });

  test('the origin of a forwarded batch learns the term that decides its outcome', async () => {
    const origin = follower();
    origin.replica.propose(origin.batch(1));
    await cluster.settle();
    expect(origin.events.forwarded.get(1)).toBe(leader.events.view!.term);
  });

  test('a batch waits for a connection to the leader', async () => {
    const origin = follower();
    cluster.cut(origin);
    origin.replica.propose(origin.batch(1));
    await cluster.pass(2);
    expect(origin.events.forwarded.size).toBe(0);
    cluster.heal();
    await cluster.pass(2);
    expect(origin.events.results.size).toBe(1);
  });
});

describe('strong reads', () => {
  test('a strong read on any member gets an index that includes all acknowledged writes', async () => {
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
    const written = leader.events.results.get(1)!.index;
    for (const member of cluster.members) member.replica.read(1, Number.POSITIVE_INFINITY);
    await cluster.settle();
    await cluster.pass(2);
    for (const member of cluster.members) expect(member.events.readsReady.get(1)).toBeGreaterThanOrEqual(written);
  });

  test('a leader without a quorum grants no strong read', async () => {
    cluster.cut(leader);
    leader.replica.read(1, Number.POSITIVE_INFINITY);
    await cluster.pass(60);
    expect(leader.events.readsReady.size).toBe(0);
    expect(leader.events.readsRefused.get(1)).toBe('no-leader');
  });

  test('a strong read is repeated with the next leader', async () => {
    const origin = follower();
    cluster.cut(leader);
    origin.replica.read(1, Number.POSITIVE_INFINITY);
    await cluster.pass(38);
    expect(origin.events.readsReady.get(1)).toBeGreaterThan(0);
  });

  test('a strong read is refused after its deadline', async () => {
    cluster.cut(follower());
    const origin = follower();
    origin.replica.read(1, cluster.nowMs + 150);
    await cluster.pass(8);
    expect(origin.events.readsRefused.get(1)).toBe('deadline-exceeded');
  });
});

describe('after a pause of the process', () => {
  test('a leader that was paused for longer than an election timeout transfers leadership before it proposes anything (bug 12)', async () => {
    leader.replica.read(1, Number.POSITIVE_INFINITY);
    cluster.nowMs += 11 * tickMs;
    leader.replica.turn();
    expect(leader.events.readsReady.size).toBe(0);
    await cluster.settle();
    expect(cluster.leader).not.toBe(leader);
    expect(leader.reports).toEqual([
      expect.stringContaining('was paused for 1100 ms, which is longer than an election timeout. It transfers leadership'),
    ]);
  });

  test('a leader that was paused steps down if no voter takes over, and proposes nothing in the meantime (bug 12)', async () => {
    loseTransferRequests();
    cluster.nowMs += 11 * tickMs;
    leader.replica.turn();
    leader.replica.propose(leader.batch(2));
    const { lastLogIndex } = leader.events.view!;
    await cluster.pass(9);
    expect(leader.events.view).toMatchObject({ role: 'leader', lastLogIndex });
    await cluster.pass(2);
    expect(leader.events.view).toMatchObject({ role: 'follower', lastLogIndex });
    expect(leader.reports.at(-1)).toContain('no voter took over leadership from member');
    // No command is lost: they are forwarded to the next leader.
    await cluster.pass(45);
    expect(leader.events.results.size + leader.events.refused.size).toBe(2);
    expect([...leader.events.refused.values()]).not.toContain('outcome-unknown');
  });

  test('a leader that was paused waits for a running leadership transfer, and starts another one if that fails', async () => {
    loseTransferRequests();
    const results: TransferResult[] = [];
    leader.replica.transferLeadership(follower().id, (result) => results.push(result));
    await cluster.pass(3);
    const { lastLogIndex } = leader.events.view!;
    cluster.nowMs += 11 * tickMs;
    leader.replica.turn();
    leader.replica.propose(leader.batch(2));
    await cluster.pass(8);
    expect(results).toEqual([{ kind: 'ended', outcome: 'timed-out' }]);
    expect(leader.events.view).toMatchObject({ role: 'leader', lastLogIndex });
    await cluster.pass(12);
    expect(leader.events.view).toMatchObject({ role: 'follower', lastLogIndex });
    expect(leader.replica.metrics()).toMatchObject({ raft_handovers_total: 1 });
  });

  test('after a pause, received messages are processed before one tick, however many ticks were missed', async () => {
    const sleeper = follower();
    const { term } = leader.events.view!;
    cluster.nowMs += 9 * tickMs;
    for (let tick = 0; tick < 9; tick++) sleeper.replica.tick();
    sleeper.replica.turn();
    // A heartbeat that was still in the socket buffer.
    sleeper.replica.received(leader.id, { kind: 'heartbeat', term, round: 1_000_000, commit: 0 as Index });
    await cluster.pass(9);
    expect(sleeper.events.view).toMatchObject({ role: 'follower', term, leader: leader.id });
  });
});

/** Drops the requests that ask a follower to start an election. */
function loseTransferRequests(): void {
  const post = cluster.post.bind(cluster);
  cluster.post = (packet) => (packet.kind === 'message' && packet.message.kind === 'timeout-now') || post(packet);
}

describe('the log disk of the leader hangs', () => {
  test('a leader whose disk hangs transfers leadership, and the cluster accepts writes', async () => {
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    await cluster.pass(79);
    expect(cluster.leader).toBe(leader);
    await cluster.pass(3);
    expect(cluster.leader).not.toBe(leader);
    expect(leader.reports).toEqual([expect.stringMatching(/has had a slow log disk for 8\d00 ms.*It transfers leadership/)]);
    cluster.leader.replica.propose(cluster.leader.batch(1));
    await cluster.pass(2);
    expect(cluster.leader.events.results.size).toBe(1);
    leader.syncing = true;
    await cluster.pass(5);
    expect(leader.revision).toBe(cluster.leader.revision);
  });

  test('a leader whose disk hangs steps down if no voter takes over', async () => {
    loseTransferRequests();
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    await cluster.pass(95);
    expect(leader.events.view?.role).toBe('follower');
    expect(leader.reports).toEqual([
      expect.stringContaining('It transfers leadership'),
      expect.stringContaining('no voter took over leadership'),
    ]);
    await cluster.pass(45);
    expect(cluster.leader).not.toBe(leader);
  });
});

/** Log writes that each take `ticks` ticks, with a pause before each. */
async function writeSlowly(count: number, ticks: number, restTicks = 0): Promise<void> {
  for (let time = 0; time < count; time++) {
    await cluster.pass(restTicks);
    leader.syncing = false;
    leader.replica.propose(leader.batch(1));
    await cluster.pass(ticks);
    leader.syncing = true;
    await cluster.settle();
  }
}

describe('the log disk of the leader is slow', () => {
  test('a leader with repeated slow writes transfers leadership', async () => {
    await writeSlowly(10, 7);
    expect(cluster.leader).toBe(leader);
    await writeSlowly(3, 7);
    expect(cluster.leader).not.toBe(leader);
    expect(leader.reports).toEqual([expect.stringContaining('repeated writes of more than half an election timeout')]);
  });

  test.each([
    ['as slow', 0],
    ['only a little faster', 2],
  ])('a leader with a slow disk keeps leadership if the disks of its followers are %s', async (_how, ticksAhead) => {
    for (let time = 0; time < 20; time++) {
      for (const member of cluster.members) member.syncing = false;
      leader.replica.propose(leader.batch(1));
      await cluster.pass(9 - ticksAhead);
      for (const member of cluster.followers) member.syncing = true;
      await cluster.pass(ticksAhead);
      leader.syncing = true;
      await cluster.settle();
    }
    expect(leader.reports).toEqual([]);
    expect(cluster.leader).toBe(leader);
  });

  test.each([
    ['each write takes less than half an election timeout', 30, 4, 0],
    ['the disk recovers between slow writes', 10, 7, 25],
  ] as const)('a leader keeps leadership if %s', async (_why, count, ticks, restTicks) => {
    await writeSlowly(count, ticks, restTicks);
    expect(cluster.leader).toBe(leader);
    expect(leader.reports).toEqual([]);
  });
});

/** Blocks the leader's thread for a number of ticks, repeatedly. */
async function block(count: number, ticks: number): Promise<void> {
  const others = cluster.members.filter((member) => member !== leader);
  const run = leader.run.bind(leader);
  for (let time = 0; time < count; time++) {
    leader.run = () => false;
    await cluster.pass(ticks - 1, others);
    leader.run = run;
    await cluster.pass(1);
  }
}

describe('the thread of the leader is slow', () => {
  test('a leader whose thread is repeatedly blocked transfers leadership', async () => {
    await block(12, 6);
    expect(cluster.leader).toBe(leader);
    await block(3, 6);
    expect(cluster.leader).not.toBe(leader);
    expect(leader.reports).toEqual([expect.stringMatching(/has had a slow thread for \d+ ms.*It transfers leadership/)]);
    const { term } = cluster.leader.events.view!;
    await cluster.pass(20);
    expect(cluster.leader.events.view!.term).toBe(term);
  });

  test('a leader whose thread is blocked for less than half an election timeout keeps leadership', async () => {
    await block(40, 5);
    expect(cluster.leader).toBe(leader);
    expect(leader.reports).toEqual([]);
  });

  test('a slow leader without other voters keeps leadership', async () => {
    cluster = new VirtualCluster({ size: 1 });
    leader = await cluster.elect();
    await block(30, 6);
    leader.replica.propose(leader.batch(1));
    await cluster.pass(1);
    expect(leader.events.results.size).toBe(1);
    expect(leader.reports).toEqual([]);
  });
});

describe('after a crash', () => {
  test('a member replays its log after a power failure, and applies each entry once (bug 24)', async () => {
    leader.replica.propose(leader.batch(5));
    await cluster.pass(2);
    const reborn = cluster.restart(follower());
    await cluster.pass(3);
    leader.replica.propose(leader.batch(1));
    await cluster.pass(3);
    expect(reborn.revision).toBe(6);
    expect(cluster.members.map((member) => member.revision)).toEqual([6, 6, 6]);
  });

  test('results of requests to an earlier process are discarded', async () => {
    const origin = follower();
    origin.applying = false;
    origin.replica.propose(origin.batch(3));
    await cluster.pass(2);
    const reborn = cluster.restart(origin);
    await cluster.pass(3);
    expect(reborn.revision).toBe(3);
    expect(reborn.events.results.size).toBe(0);
  });

  test('a cluster keeps all acknowledged writes if all members crash at the same time', async () => {
    leader.replica.propose(leader.batch(7));
    await cluster.pass(2);
    for (const id of cluster.ids) cluster.restart(cluster.member(id));
    leader = await cluster.elect();
    expect(cluster.members.map((member) => member.revision)).toEqual([7, 7, 7]);
  });
});

test('the log is compacted up to the checkpoint, except for the most recent entries (bug 27)', async () => {
  cluster = new VirtualCluster({ limits: { tailEntriesMax: 5 } });
  leader = await cluster.elect();
  for (let time = 0; time < 12; time++) {
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
  }
  await cluster.pass(2);
  for (const member of cluster.members) {
    expect(member.log.released.at(-1)).toBe(member.lastIndex - 5);
    expect(member.log.released.at(-1)).toBeLessThanOrEqual(member.appliedIndex);
  }
});

test.each([
  ['needs no snapshot', 5, []],
  ['and one more entry needs a snapshot', 6, ['the absent one']],
])('a member that was offline for the length of the log tail %s', async (_what, writes, snapshots) => {
  cluster = new VirtualCluster({ limits: { tailEntriesMax: 5 } });
  leader = await cluster.elect();
  const absent = follower();
  cluster.cut(absent);
  for (let time = 0; time < writes; time++) {
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
  }
  await cluster.pass(2);
  expect(leader.log.released.length > 0).toBe(true);
  cluster.heal();
  await cluster.pass(4);
  expect(leader.snapshotsFor).toEqual(snapshots.map(() => absent.id));
  expect(absent.revision).toBe(snapshots.length === 0 ? writes : 0);
});

test('the log after a snapshot is kept until its receiver has caught up or is unreachable', async () => {
  cluster = new VirtualCluster({ limits: { tailEntriesMax: 5 } });
  leader = await cluster.elect();
  const absent = follower();
  const { term } = leader.events.view!;
  const write = async (): Promise<void> => {
    leader.replica.propose(leader.batch(1));
    await cluster.settle();
  };
  cluster.cut(absent);
  for (let time = 0; time < 10; time++) await write();
  cluster.heal();
  await cluster.pass(4);
  expect(leader.snapshotsFor).toEqual([absent.id]);
  const index = leader.appliedIndex as Index;
  leader.replica.snapshotBegun(absent.id, term, index);
  for (let time = 0; time < 20; time++) await write();
  leader.replica.snapshotSent(absent.id, term, index);
  for (let time = 0; time < 20; time++) await write();
  expect(leader.log.released.at(-1)).toBe(index);
  cluster.cut(absent);
  await cluster.pass(601);
  expect(leader.log.released.at(-1)).toBe(leader.lastIndex - 5);
});

test('a stopped member refuses waiting and new requests', async () => {
  leader.syncing = false;
  leader.replica.propose(leader.batch(1));
  leader.replica.turn();
  leader.replica.propose(leader.batch(1));
  leader.replica.stop();
  leader.replica.propose(leader.batch(1));
  leader.replica.read(9, Number.POSITIVE_INFINITY);
  expect([...leader.events.refused]).toEqual([
    [2, 'stopping'],
    [3, 'stopping'],
  ]);
  expect(leader.events.readsRefused.get(9)).toBe('stopping');
});
