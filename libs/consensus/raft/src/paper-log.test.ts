import { describe, expect, test } from '@jest/globals';

import { acceptAll, accepted, append, commitNotice, heartbeat, leader } from './testing/messages.ts';
import { TestCluster } from './testing/test-cluster.ts';
import { A, B, C, configurationOf, D, E, entry, index, TestMember } from './testing/test-member.ts';

const five = configurationOf([A, B, C, D, E]);

// etcd/raft: TestLeaderStartReplication
test('a leader appends a proposal to its log and sends it to all followers (raft.pdf §5.3)', () => {
  const member = leader();
  acceptAll(member, B, C);
  member.takeOutbox();
  member.propose('x=1');
  const added = entry(2, 1, 'x=1');
  expect(member.takeOutbox()).toEqual(
    [B, C].map((to) => ({
      to,
      message: { kind: 'append', term: 1, previousIndex: 1, previousTerm: 1, entries: [added], commit: 1 },
    })),
  );
  expect(member.disk.entries.at(-1)).toEqual(added);
  expect(member.status.commitIndex).toBe(1);
});

// etcd/raft: TestLeaderCommitEntry
test('a leader applies an entry that a quorum has, and notifies the followers (raft.pdf §5.3)', () => {
  const member = leader();
  acceptAll(member, B, C);
  member.propose('x=1');
  member.takeOutbox();
  member.receive(B, accepted(1, 2));
  expect(member.appliedCommands).toEqual(['x=1']);
  expect(member.takeOutbox()).toEqual([B, C].map((to) => ({ to, message: commitNotice(1, [2, 1]) })));
});

// etcd/raft: TestLeaderAcknowledgeCommit
describe('an entry is committed when a quorum has it (raft.pdf §5.3)', () => {
  const cases = [
    [1, [], true],
    [2, [], false],
    [2, [B], true],
    [3, [], false],
    [3, [B], true],
    [4, [B], false],
    [4, [B, C], true],
    [5, [B], false],
    [5, [B, C], true],
    [5, [B, C, D, E], true],
  ] as const;
  test.each(cases)('with %i members and acknowledgements of %j, an entry is committed: %s', (count, have, isCommitted) => {
    const member = leader({ configuration: configurationOf(five.voters.slice(0, count)) });
    for (const from of five.voters.slice(1, count)) acceptAll(member, from);
    member.propose('x=1');
    for (const from of have) member.receive(from, accepted(1, 2));
    expect(member.appliedCommands).toEqual(isCommitted ? ['x=1'] : []);
  });
});

// etcd/raft: TestLeaderCommitPrecedingEntries
describe('an entry of the current term commits all earlier entries, whatever their terms are (raft.pdf §5.3)', () => {
  test.each([[[]], [[2]], [[1, 2]], [[1]], [[1, 1, 2, 3]]] as const)(
    'an entry commits earlier entries of the terms %j',
    (log) => {
      const member = leader({ log, term: 3 });
      member.propose('x=1');
      const last = log.length + 2;
      member.receive(B, accepted(4, last));
      expect(member.state.applied.map((one) => one.term)).toEqual([...log, 4, 4]);
      expect(member.status.appliedIndex).toBe(last);
    },
  );
});

// etcd/raft: TestFollowerCommitEntry
describe('a follower applies committed entries in order (raft.pdf §5.3)', () => {
  const cases = [
    // entries, commit index of the append, applied entries
    [['a'], 1, ['a']],
    [['a', 'b'], 2, ['a', 'b']],
    [['b', 'a'], 2, ['b', 'a']],
    [['a', 'b'], 1, ['a']],
    [['a', 'b'], 9, ['a', 'b']],
  ] as const;
  test.each(cases)('with the entries %j and the commit index %i, a follower applies %j', (commands, committed, applied) => {
    const member = new TestMember({ term: 1 });
    const entries = commands.map((text, at) => entry(at + 1, 1, text));
    member.receive(B, { ...append(1, [0, 0], [], committed), entries });
    expect(member.appliedCommands).toEqual(applied);
  });

  test('a follower applies entries after a heartbeat or a message with the commit index', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, append(1, [0, 0], [1, 1, 1]));
    member.receive(B, heartbeat(1, 1));
    expect(member.status.appliedIndex).toBe(1);
    member.receive(B, commitNotice(1, [3, 1]));
    expect(member.status.appliedIndex).toBe(3);
  });
});

// etcd/raft: TestFollowerCheckMsgApp
describe('a follower accepts entries only after an entry that both logs contain (raft.pdf §5.3)', () => {
  const cases = [
    // case, previous entry, reply
    ['a follower accepts entries at the beginning of the log', [0, 0], { kind: 'append-accepted', matchIndex: 1 }],
    ['a follower accepts entries after the last committed one', [1, 1], { kind: 'append-accepted', matchIndex: 1 }],
    ['a follower accepts entries after its last one', [2, 2], { kind: 'append-accepted', matchIndex: 2 }],
    [
      'a follower refuses entries after an entry with another term',
      [2, 1],
      { kind: 'append-rejected', rejectedIndex: 2, hintIndex: 1, hintTerm: 1 },
    ],
    [
      'a follower refuses entries after a missing entry',
      [3, 3],
      { kind: 'append-rejected', rejectedIndex: 3, hintIndex: 2, hintTerm: 2 },
    ],
  ] as const;
  test.each(cases)('%s', (_why, [previousIndex, previousTerm], reply) => {
    const member = new TestMember({ log: [1, 2], applied: 1 });
    member.receive(B, append(2, [previousIndex, previousTerm]));
    expect(member.takeMessages(B)).toEqual([{ ...reply, term: 2 }]);
  });
});

// etcd/raft: TestFollowerAppendEntries
describe('a follower replaces only entries that differ (raft.pdf §5.3, bug 14)', () => {
  const cases = [
    // case, log, previous entry, entries, log afterwards, written indexes
    ['all entries are new', [1, 2], [2, 2], [3], [1, 2, 3], [3]],
    ['the second entry differs', [1, 2], [1, 1], [3, 4], [1, 3, 4], [2, 3]],
    ['the log contains all entries', [1, 2], [0, 0], [1], [1, 2], []],
    ['the first entry differs', [1, 2], [0, 0], [3], [3], [1]],
    ['a delayed and shorter message truncates nothing', [1, 2, 2, 2, 2], [1, 1], [2, 2], [1, 2, 2, 2, 2], []],
    ['the log contains half of the entries', [1, 2, 2], [1, 1], [2, 2, 3], [1, 2, 2, 3], [4]],
  ] as const;
  test.each(cases)(
    'a follower replaces only entries that differ: %s',
    (_why, log, [previousIndex, previousTerm], entries, after, written) => {
      const member = new TestMember({ log, term: 4 });
      member.receive(B, append(4, [previousIndex, previousTerm], entries));
      expect(member.logTerms).toEqual(after);
      expect(member.takeEffects('store').flatMap((store) => store.entries.map((one) => one.index as number))).toEqual(written);
      expect(member.takeMessages(B)).toEqual([accepted(4, previousIndex + entries.length)]);
    },
  );
});

// etcd/raft: TestLeaderSyncFollowerLog
describe('a leader replaces the entries of a follower that differ from its own log (raft.pdf §5.3, figure 7)', () => {
  const leaderLog = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
  const cases = [
    ['a: one entry is missing', [1, 1, 1, 4, 4, 5, 5, 6, 6]],
    ['b: six entries are missing', [1, 1, 1, 4]],
    ['c: one additional entry', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]],
    ['d: additional entries of a later term', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]],
    ['e: different entries of an earlier term', [1, 1, 1, 4, 4, 4, 4]],
    ['f: many uncommitted entries of earlier terms', [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]],
  ] as const;
  test.each(cases)('a follower gets the log of the leader: %s', (_which, log) => {
    // The follower has the log of another leader, so this leader needs the vote of a third member.
    const cluster = new TestCluster([A, B, C], (id) => ({ log: id === B ? log : leaderLog, term: 7 }));
    cluster.elect(A);
    cluster.at(A).propose('x=1');
    cluster.deliver();
    const expected = [...leaderLog, 8, 8];
    expect(cluster.at(B).logTerms).toEqual(expected);
    expect(cluster.at(B).status).toMatchObject({ commitIndex: index(12), appliedIndex: index(12) });
    expect(cluster.at(B).disk.entries).toEqual(cluster.at(A).disk.entries);
  });
});
