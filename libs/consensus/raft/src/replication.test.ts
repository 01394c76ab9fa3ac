import { describe, expect, test } from '@jest/globals';

import type { Append } from './message.ts';
import { acceptAll, accepted, append, commitNotice, heartbeatReply, leader, rejected } from './testing/messages.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { A, B, C, configurationOf, D, index, term, TestMember } from './testing/test-member.ts';

/** The status of the followers. */
const followerOf = (member: TestMember, id = B) => member.status.followers.find((one) => one.id === id);

/** The appends that were sent to a follower: [previous index, number of entries, commit index]. */
function appendsTo(member: TestMember, id = B): [number, number, number][] {
  const appends = member.takeMessages(id).filter((message): message is Append => message.kind === 'append');
  return appends.map((message) => [message.previousIndex, message.entries.length, message.commit]);
}

/** A leader of term 2 that has appended its first entry to a log of 5. B has all entries. */
function replicating(options = {}): TestMember {
  const member = leader({ log: [1, 1, 1, 1, 1], ...options });
  acceptAll(member, B);
  member.takeOutbox();
  return member;
}

describe('a leader probes a follower with one append at a time until their logs match', () => {
  test('during a probe, the next append waits for the reply', () => {
    const member = leader({ log: [1, 1] });
    member.propose('a');
    member.propose('b');
    expect(appendsTo(member)).toEqual([]);
    expect(followerOf(member)).toMatchObject({ state: 'probe', matchIndex: 0, nextIndex: 3 });
    member.receive(B, accepted(2, 3));
    expect(appendsTo(member)).toEqual([[3, 2, 3]]);
    expect(followerOf(member)).toMatchObject({ state: 'replicate', matchIndex: 3, nextIndex: 6 });
  });

  test('a reply to a regular heartbeat repeats a probe, and a reply to a heartbeat for reads does not', () => {
    const member = leader({ log: [1, 1] });
    member.step({ kind: 'read', id: 1 });
    member.receive(B, heartbeatReply(2, 1));
    expect(appendsTo(member)).toEqual([]);
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(appendsTo(member)).toEqual([[2, 1, 0]]);
    member.receive(B, heartbeatReply(2, 1));
    expect(appendsTo(member)).toEqual([]);
  });
});

describe('a follower that rejects an append returns a hint, so that the leader can skip whole terms (raft.pdf §5.3)', () => {
  const cases = [
    // case, log of the leader, log of the follower, refusals
    ['the follower has later terms at the end', [1, 3, 3, 3, 5, 5, 5, 5, 5], [1, 1, 1, 1, 4, 4, 4, 4], 2],
    ['the leader has later terms at the end', [1, 3, 3, 3, 5, 5, 5, 5, 5], [1, 3, 3, 3, 3, 3, 3, 3], 1],
    ['the follower lacks entries at the end', [1, 1, 1, 1, 1, 1, 1], [1, 1], 1],
    ['the follower has a term that the leader lacks', [1, 1, 1, 6, 6, 6, 6, 6], [1, 1, 1, 2, 2, 2, 2, 2], 1],
    ['both have terms that the other lacks', [1, 2, 2, 5, 5, 5, 7, 7], [1, 2, 3, 3, 4, 4, 6, 6, 6], 3],
    ['the follower has no entries', [1, 2, 3, 4, 5], [], 1],
  ] as const;
  test.each(cases)('the leader finds the last common entry in few steps: %s', (_why, log, followersLog, refusals) => {
    const cluster = new TestCluster([A, B, C], (id) => ({ log: id === B ? followersLog : log, term: 7 }));
    let counted = 0;
    cluster.onArrival = ({ from, message }) => {
      if (from === B && message.kind === 'append-rejected') counted++;
    };
    cluster.elect(A);
    expect(counted).toBe(refusals);
    expect(cluster.at(B).disk.entries).toEqual(cluster.at(A).disk.entries);
  });
});

describe('a leader pipelines appends within a window', () => {
  test('all followers receive the same array of entries', () => {
    const member = replicating();
    acceptAll(member, C);
    member.takeOutbox();
    member.propose('a');
    const [toB, toC] = member.takeMessages() as [Append, Append];
    expect(toB.entries).toBe(toC.entries);
    member.propose('b');
    expect(appendsTo(member)).toEqual([[7, 1, 6]]);
    expect(followerOf(member)).toMatchObject({ matchIndex: 6, nextIndex: 9, inflightMessages: 2 });
  });

  test('waiting entries are combined up to the maximum size of an append', () => {
    const member = leader({ log: [1], appendBytesMax: 300 });
    for (let at = 0; at < 6; at++) member.propose('x'.repeat(36));
    member.receive(B, accepted(2, 2));
    expect(appendsTo(member)).toEqual([
      [2, 3, 2],
      [5, 3, 2],
    ]);
  });

  const windows = [
    ['for messages', { inflightMessagesMax: 2 }],
    ['for bytes', { inflightBytesMax: 150 }],
  ] as const;
  test.each(windows)('a full window %s delays entries until a reply arrives', (_what, limits) => {
    const member = replicating(limits);
    for (let at = 0; at < 4; at++) member.propose('x'.repeat(36));
    expect(appendsTo(member)).toHaveLength(2);
    member.receive(B, accepted(2, 7));
    expect(appendsTo(member)).toHaveLength(1);
    member.receive(B, accepted(2, 10));
    expect(appendsTo(member)).toHaveLength(0);
    expect(followerOf(member)).toMatchObject({ matchIndex: 10, inflightMessages: 0, inflightBytes: 0 });
  });

  test('a leader sends the commit index even if too many appends are in flight, and detects lost appends with an empty one (bug 22)', () => {
    const member = replicating({ inflightMessagesMax: 2, configuration: configurationOf([A, B, C, D]) });
    for (const from of [C, D]) acceptAll(member, from);
    for (let at = 0; at < 4; at++) member.propose('a');
    member.takeOutbox();
    for (const from of [C, D]) member.receive(from, accepted(2, 7));
    expect(member.takeMessages(B)).toEqual([commitNotice(2, [7, 2])]);
    member.tick();
    member.takeOutbox();
    member.receive(B, heartbeatReply(2, 1));
    expect(appendsTo(member)).toEqual([[8, 0, 7]]);
    // All appends were lost. The leader sends everything after the last entry that the follower reports.
    member.receive(B, rejected(2, 8, [6, 2]));
    expect(appendsTo(member)).toEqual([[6, 4, 7]]);
    expect(followerOf(member)).toMatchObject({ state: 'probe', inflightMessages: 0 });
  });

  test('an unreachable follower is probed until it replies', () => {
    const member = replicating();
    member.propose('a');
    member.step({ kind: 'unreachable', to: B });
    expect(followerOf(member)).toMatchObject({ state: 'probe', nextIndex: 7 });
    member.propose('b');
    member.propose('c');
    expect(appendsTo(member)).toEqual([
      [6, 1, 6],
      [6, 2, 6],
    ]);
    member.receive(B, accepted(2, 8));
    expect(followerOf(member)).toMatchObject({ state: 'replicate', nextIndex: 10 });
  });
});

describe('impossible replies of a follower are ignored', () => {
  const cases = [
    ['acceptance of an entry that was never sent', accepted(2, 99)],
    ['refusal of an accepted entry', rejected(2, 5, [2, 1])],
    ['acceptance of fewer entries than before', accepted(2, 3)],
    ['acknowledgement of a round that never began', heartbeatReply(2, 99)],
  ] as const;
  test.each(cases)('an impossible reply of a follower is ignored: %s', (_what, message) => {
    const member = replicating();
    const before = followerOf(member);
    member.receive(B, message);
    expect(followerOf(member)).toEqual(before);
  });

  test('a reply of an unknown member is ignored', () => {
    const member = replicating();
    member.propose('a');
    for (const message of [accepted(2, 7), rejected(2, 6, [0, 0]), heartbeatReply(2, 0)]) member.receive(D, message);
    expect(member.status.commitIndex).toBe(6);
  });
});

describe('the commit index is sent immediately, with entries or alone, and in each heartbeat', () => {
  test('the commit index is sent alone only once, and only to followers with the entries', () => {
    const member = replicating();
    member.propose('a');
    member.takeOutbox();
    member.receive(B, accepted(2, 7));
    expect(member.takeOutbox()).toEqual([{ to: B, message: commitNotice(2, [7, 2]) }]);
    member.receive(B, accepted(2, 7));
    expect(member.takeOutbox()).toEqual([]);
  });

  test('a heartbeat contains at most the match index of the follower', () => {
    const member = replicating();
    member.tick();
    expect(member.takeOutbox()).toMatchObject([
      { to: B, message: { kind: 'heartbeat', commit: 6 } },
      { to: C, message: { kind: 'heartbeat', commit: 0 } },
    ]);
  });
});

test('the cache keeps applied entries for a follower that lacks them, and shrinks when all followers have them', () => {
  const member = replicating({ cacheBytesMax: 16_000 });
  const commit = (followers: readonly (typeof B)[]): number => {
    member.propose('x'.repeat(900));
    for (const id of followers) member.receive(id, accepted(2, member.status.lastIndex));
    return member.status.cacheBytes;
  };
  for (let count = 0; count < 9; count++) commit([B]);
  expect(commit([B])).toBeGreaterThan(9000);
  // Only the last entry stays, with its overhead.
  expect(commit([C, B])).toBe(964);
});

describe('entries that are not in the cache are loaded from the log', () => {
  const options = { log: [1, 1, 1, 1, 1], cacheBytesMax: 1 };

  test('each follower has one load in flight, within the size of an append and of the window', () => {
    const member = leader(options);
    member.holdLoads = true;
    member.receive(B, rejected(2, 5, [2, 1]));
    member.tick(3);
    expect(member.takeEffects('load')).toEqual([{ kind: 'load', id: 1, from: 3, to: 7, bytesMax: 1024 * 1024 }]);
    member.takeOutbox();
    member.load();
    expect(appendsTo(member)).toEqual([[2, 4, 0]]);
  });

  test('loaded entries that are no longer needed are not sent', () => {
    const member = leader(options);
    member.holdLoads = true;
    member.receive(B, rejected(2, 5, [2, 1]));
    member.receive(B, accepted(2, 6));
    member.takeOutbox();
    member.load();
    expect(appendsTo(member)).toEqual([]);
    expect(followerOf(member)).toMatchObject({ matchIndex: 6, nextIndex: 7 });
  });

  test('loaded entries of an earlier leadership are ignored', () => {
    const member = leader(options);
    member.holdLoads = true;
    member.receive(B, rejected(2, 5, [2, 1]));
    member.step({ kind: 'step-down' });
    member.takeOutbox();
    member.load();
    expect(member.takeOutbox()).toEqual([]);
  });
});

/** A leader whose log begins after index 4, and whose follower B has no entries. */
function compacted(): TestMember {
  const member = leader({ log: [1, 1, 1, 1, 1, 1], applied: 5 });
  member.compact(4);
  member.receive(B, rejected(2, 6, [0, 0]));
  return member;
}

describe('a follower that needs compacted entries receives a snapshot (bug 30)', () => {
  const sent = { kind: 'snapshot-sent', to: B, term: term(2), index: index(5) } as const;

  test('a follower receives one snapshot and nothing else until it is installed', () => {
    const member = compacted();
    expect(member.takeEffects('send-snapshot')).toEqual([{ kind: 'send-snapshot', to: B, term: 2, indexMin: 4 }]);
    member.propose('a');
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(member.takeMessages(B)).toMatchObject([{ kind: 'heartbeat' }]);
    expect([followerOf(member)?.state, member.takeEffects('send-snapshot')]).toEqual(['snapshot', []]);
  });

  test('a follower that does not reply receives no snapshot', () => {
    const member = leader({ log: [1, 1, 1, 1, 1, 1], applied: 5 });
    member.receive(B, accepted(2, 3));
    for (let count = 0; count < 2; count++) {
      acceptAll(member, C);
      member.tick(10);
    }
    member.compact(5);
    member.step({ kind: 'unreachable', to: B });
    member.propose('a');
    expect(member.takeEffects('send-snapshot')).toEqual([]);
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(member.takeEffects('send-snapshot')).toHaveLength(1);
  });

  test('after a snapshot, a follower is probed from the next heartbeat on', () => {
    const member = compacted();
    member.step(sent);
    expect(followerOf(member)).toMatchObject({ state: 'probe', nextIndex: 6 });
    member.tick();
    member.takeOutbox();
    member.receive(B, heartbeatReply(2, 1));
    expect(appendsTo(member)).toEqual([[5, 1, 5]]);
  });

  test('the reply of the follower ends the snapshot state, because the report may be lost (etcd#10308)', () => {
    const member = compacted();
    member.receive(B, accepted(2, 5));
    expect(followerOf(member)).toMatchObject({ state: 'replicate', matchIndex: 5 });
    member.step(sent);
    expect(followerOf(member)).toMatchObject({ state: 'replicate', matchIndex: 5 });
  });

  test('a snapshot that is older than the requested one is sufficient if the log reaches back to it', () => {
    const member = compacted();
    member.receive(B, accepted(2, 3));
    expect(followerOf(member)).toMatchObject({ state: 'snapshot', matchIndex: 3 });
    member.receive(B, accepted(2, 4));
    expect(followerOf(member)).toMatchObject({ state: 'replicate', matchIndex: 4 });
  });

  test('a failed snapshot is repeated after the next heartbeat', () => {
    const member = compacted();
    member.takeEffects('send-snapshot');
    member.step({ kind: 'snapshot-failed', to: B, term: term(2) });
    expect([followerOf(member)?.state, member.takeEffects('send-snapshot')]).toEqual(['probe', []]);
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(member.takeEffects('send-snapshot')).toHaveLength(1);
  });

  test('the report of a snapshot of an earlier leadership is ignored', () => {
    const member = compacted();
    member.step({ ...sent, term: term(1) });
    member.step({ kind: 'snapshot-failed', to: B, term: term(1) });
    expect(followerOf(member)?.state).toBe('snapshot');
  });

  test('a follower receives another snapshot if the log was compacted in the meantime (etcd#2918)', () => {
    const member = compacted();
    member.takeEffects('send-snapshot');
    member.receive(C, accepted(2, 7));
    member.compact(7);
    member.receive(B, accepted(2, 5));
    expect(followerOf(member)?.state).toBe('snapshot');
    member.step(sent);
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(member.takeEffects('send-snapshot')).toMatchObject([{ indexMin: 7 }]);
  });
});

test('a learner receives all entries but does not count towards a quorum', () => {
  const member = leader({ configuration: configurationOf([A, B, C], { learners: [D] }) });
  acceptAll(member, D);
  expect(member.status.commitIndex).toBe(0);
  expect(followerOf(member, D)).toMatchObject({ state: 'replicate', matchIndex: 1 });
  acceptAll(member, B);
  expect(member.takeMessages(D)).toEqual([commitNotice(1, [1, 1])]);
});

test('in a joint configuration, an entry is committed when a quorum of the old voters and of the new voters has it (bug 39)', () => {
  const member = leader({ configuration: configurationOf([A, B], { votersOutgoing: [A, C, D] }) });
  member.receive(C, accepted(1, 1));
  expect(member.status.commitIndex).toBe(0);
  member.receive(B, accepted(1, 1));
  expect(member.status.commitIndex).toBe(1);
});

test('duplicate messages have no effect', () => {
  const member = new TestMember({ term: 1 });
  const message = append(1, [0, 0], [1, 1]);
  member.receive(B, message);
  const before = member.status;
  member.receive(B, message);
  expect(member.takeMessages(B)).toEqual([accepted(1, 2), accepted(1, 2)]);
  expect(member.status).toEqual(before);
});
