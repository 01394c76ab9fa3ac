import { BrokenInvariant } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import {
  accepted,
  append,
  commitNotice,
  heartbeat,
  heartbeatReply,
  preVoteRequest,
  voteReply,
  voteRequest,
} from './testing/messages.ts';
import type { State } from './testing/test-member.ts';
import { A, B, C, configurationOf, D, entriesOf, index, term, TestMember } from './testing/test-member.ts';

describe('a follower commits only entries that the message of the leader covers (raft.pdf §5.3, bug 15)', () => {
  const cases = [
    // case, message, commit index afterwards
    ['the leader has committed entries after those of the message', append(3, [1, 1], [2], 4), 2],
    ['later entries of the follower are from an earlier leader', append(3, [1, 1], [], 4), 1],
    ['the leader has committed fewer entries', append(3, [1, 1], [2], 1), 1],
    ['the follower lacks the committed entry', commitNotice(3, [9, 3]), 0],
    ['the follower has the entry with another term', commitNotice(3, [4, 3]), 0],
    ['the follower has the committed entry', commitNotice(3, [2, 2]), 2],
    ['a heartbeat contains the match index of the follower', heartbeat(3, 2), 2],
  ] as const;
  test.each(cases)('a follower commits only entries that the message covers: %s', (_why, message, committed) => {
    const member = new TestMember({ log: [1, 2, 2, 2], term: 3 });
    member.receive(B, message);
    expect(member.status.commitIndex).toBe(committed);
  });
});

describe('a message that violates the protocol stops the member (bug 16)', () => {
  const cases = [
    ['an append that would overwrite committed entries', append(3, [2, 2], [3])],
    ['a commit index above the last entry, which this disk has lost', heartbeat(3, 9)],
    ['a second leader in the same term', append(3, [4, 2]), C],
  ] as const;
  test.each(cases)('a message that violates the protocol stops the member: %s', (_what, message, from = B) => {
    const member = new TestMember({ log: [1, 2, 2, 2], term: 3 });
    member.receive(B, commitNotice(3, [2, 2]));
    // Covers more than the commit index, which the message of a real leader never does.
    if (message.kind === 'append' && from === B) Object.assign(message, append(3, [2, 2]), { entries: entriesOf([3], 2) });
    expect(() => member.receive(from, message)).toThrow(BrokenInvariant);
  });
});

test('a late append is acknowledged up to the commit index', () => {
  const member = new TestMember({ log: [1, 2, 2, 2], term: 3 });
  member.receive(B, commitNotice(3, [3, 2]));
  member.receive(B, append(3, [1, 1], [9, 9, 9]));
  expect(member.takeMessages(B)).toEqual([accepted(3, 3)]);
  expect(member.logTerms).toEqual([1, 2, 2, 2]);
});

test('after a restart, a member treats only applied entries as committed until the leader reports a higher commit index (bug 17)', () => {
  const member = new TestMember({ log: [1, 1, 1], applied: 1 });
  expect(member.status).toMatchObject({ commitIndex: 1, appliedIndex: 1, lastIndex: 3, flushedIndex: 3 });
});

const snapshotOf = (at: number, ofTerm: number): State => ({
  index: index(at),
  term: term(ofTerm),
  applied: entriesOf(Array.from({ length: at }, () => ofTerm)),
  configuration: configurationOf([A, B, C, D]),
  configurationIndex: index(at - 1),
});
const header = (at: number, ofTerm: number, sent = 3) =>
  ({ kind: 'snapshot', term: term(sent), index: index(at), indexTerm: term(ofTerm) }) as const;

describe('a snapshot is installed only if it contains entries that the log lacks (bugs 31, 33)', () => {
  const cases = [
    // case, snapshot, effect, log afterwards, commit index afterwards
    ['a snapshot that is older than the commit index is discarded', header(1, 1), 'discard-snapshot', [1, 2, 2, 2], 2],
    [
      'a snapshot that ends with an entry of the log is discarded, and the log stays',
      header(3, 2),
      'discard-snapshot',
      [1, 2, 2, 2],
      3,
    ],
    ['a snapshot that ends after the log replaces the log', header(9, 3), 'install-snapshot', [], 9],
    ['a snapshot that ends with a different entry replaces the log', header(3, 3), 'install-snapshot', [], 3],
    ['a snapshot of a deposed leader is discarded', header(9, 2, 2), 'discard-snapshot', [1, 2, 2, 2], 2],
  ] as const;
  test.each(cases)('%s', (_why, message, effect, logAfter, committed) => {
    const member = new TestMember({ log: [1, 2, 2, 2], term: 3 });
    member.receive(B, commitNotice(3, [2, 2]));
    expect(member.receive(B, message).map((one) => one.kind)).toContain(effect);
    if (effect === 'install-snapshot') member.install(snapshotOf(message.index, message.indexTerm));
    expect(member.logTerms).toEqual(logAfter);
    expect(member.status).toMatchObject({ commitIndex: committed, appliedIndex: committed });
    // In all cases the leader is notified of the match index, or an earlier leader of the current term.
    const reply = message.term === 3 ? accepted(3, committed) : { kind: 'stale-term', term: 3 };
    expect(member.takeMessages(B)).toEqual([reply]);
  });

  test('a snapshot that is older than a compacted log is discarded', () => {
    const member = new TestMember({ log: [1, 2, 2, 2], term: 3, applied: 3 });
    member.compact(3);
    expect(member.receive(B, header(2, 2))[0]).toEqual({ kind: 'discard-snapshot', from: B, index: 2 });
    expect(member.status).toMatchObject({ installing: false, appliedIndex: 3 });
  });

  test('an installed snapshot sets the configuration, and the log restarts after it', () => {
    const member = new TestMember({ log: [1], term: 3 });
    member.receive(B, header(9, 3));
    member.install(snapshotOf(9, 3));
    expect(member.status).toMatchObject({
      configurationIndex: 8,
      configuration: configurationOf([A, B, C, D]),
      previousIndex: 9,
    });
    member.receive(B, append(3, [9, 3], [3], 10));
    expect(member.status).toMatchObject({ lastIndex: 10, appliedIndex: 10 });
    expect(member.disk).toMatchObject({ previous: { index: 9, term: 3 }, hardState: { term: 3 } });
  });
});

test('a snapshot with a later term is installed after that term is durable', () => {
  const member = new TestMember({ log: [1], term: 1 });
  member.holdDisk = true;
  expect(member.receive(B, header(9, 3, 4)).map((effect) => effect.kind)).toEqual(['store', 'install-snapshot', 'role']);
});

/** A follower that is installing a snapshot at index 9. */
function installing(): TestMember {
  const member = new TestMember({ log: [1, 2, 2, 2], term: 3, random: () => 9 });
  member.holdApply = true;
  member.receive(B, commitNotice(3, [2, 2]));
  member.receive(B, header(9, 3));
  member.takeOutbox();
  return member;
}

describe('a member stays consistent during the installation of a snapshot (bug 32)', () => {
  test('during the installation of a snapshot, appends are ignored', () => {
    const member = installing();
    member.takeEffects('apply');
    for (const message of [append(3, [4, 2], [3], 5), commitNotice(3, [4, 2]), append(3, [9, 3])]) {
      expect(member.receive(B, message)).toEqual([]);
    }
    expect(member.status).toMatchObject({ lastIndex: 4, commitIndex: 2, installing: true });
  });

  test('during the installation of a snapshot, no entries are applied', () => {
    const member = new TestMember({ term: 3, applyingBytesMax: 1 });
    member.holdApply = true;
    member.receive(B, append(3, [0, 0], [1, 2, 2, 2], 4));
    member.receive(B, header(9, 3));
    expect(member.status.applyingIndex).toBe(1);
    expect(member.step({ kind: 'applied', index: member.status.applyingIndex })).toEqual([]);
  });

  test('during the installation of a snapshot, the member replies to heartbeats and vote requests', () => {
    const member = installing();
    member.receive(B, heartbeat(3, 9, 5));
    member.tick(10);
    member.receive(C, voteRequest(4, [9, 3]));
    expect(member.takeOutbox().map(({ message }) => message)).toEqual([heartbeatReply(3, 5), voteReply(4)]);
  });

  test('during the installation of a snapshot, the member does not campaign', () => {
    const member = installing();
    member.tick(100);
    expect(member.status).toMatchObject({ role: 'follower', leader: null });
    member.step({ kind: 'snapshot-refused' });
    member.tick(1);
    expect(member.status.role).toBe('pre-candidate');
  });

  test('during the installation of a snapshot, another snapshot is discarded', () => {
    const member = installing();
    expect(member.receive(B, header(20, 3))).toEqual([{ kind: 'discard-snapshot', from: B, index: 20 }]);
  });

  test('entries that were applied before the installation can be reported later', () => {
    const member = installing();
    member.install(snapshotOf(9, 3));
    expect(member.step({ kind: 'applied', index: index(2) })).toEqual([]);
    expect(member.status).toMatchObject({ appliedIndex: 9, applyingIndex: 9 });
  });

  test('a write before the installation proves nothing about the new log', () => {
    const member = new TestMember({ log: [1, 2, 2, 2], term: 3, cacheBytesMax: 1 });
    member.holdLoads = true;
    member.receive(B, commitNotice(3, [4, 2]));
    member.receive(B, header(9, 3));
    member.install(snapshotOf(9, 3));
    member.load();
    expect(member.status.appliedIndex).toBe(9);
  });

  test('a member can restart after a crash at any point of the installation', () => {
    const before = installing();
    before.restart();
    expect(before.status).toMatchObject({ lastIndex: 4, installing: false });
    // The state is already the snapshot, and the log is not reset yet.
    const between = installing();
    between.holdDisk = true;
    between.install(snapshotOf(9, 3));
    expect(between.takeOutbox()).toEqual([]);
    between.restart();
    expect(between.status).toMatchObject({ previousIndex: 9, lastIndex: 9, appliedIndex: 9, term: 3 });
  });

  test('the leader is notified of the installed snapshot after the reset of the log is durable', () => {
    const member = installing();
    member.holdDisk = true;
    member.install(snapshotOf(9, 3));
    expect(member.takeOutbox()).toEqual([]);
    member.flush();
    expect(member.takeOutbox()).toEqual([{ to: B, message: accepted(3, 9) }]);
  });
});

test('a candidate whose log ends before the installed snapshot receives no pre-vote', () => {
  const member = new TestMember({ log: [1], term: 3, random: () => 9 });
  member.receive(B, header(9, 3));
  member.install(snapshotOf(9, 3));
  member.tick(10);
  member.takeOutbox();
  member.receive(C, preVoteRequest(4, [8, 3]));
  expect(member.takeMessages(C)).toMatchObject([{ granted: false }]);
});
