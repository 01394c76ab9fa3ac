import { describe, expect, test } from '@jest/globals';

import { accepted, append, candidate, leader, voteReply, voteRequest } from './testing/messages.ts';
import { B, C, TestMember } from './testing/test-member.ts';

// etcd/raft: TestVoteRequest
describe('a vote request contains the last index and the last term (raft.pdf §5.4.1)', () => {
  const cases = [
    [[1], 2, [1, 1]],
    [[1, 2], 3, [2, 2]],
    [[], 1, [0, 0]],
  ] as const;
  test.each(cases)('a vote request for a log with the terms %j describes its last entry', (log, nextTerm, last) => {
    const member = candidate({ log });
    expect(member.takeOutbox().filter(({ message }) => message.kind === 'vote-request')).toEqual(
      [B, C].map((to) => ({ to, message: voteRequest(nextTerm, last) })),
    );
  });
});

// etcd/raft: TestVoter
describe('a vote is granted only to a log that is up to date: the last term decides, then the length (raft.pdf §5.4.1, bug 4)', () => {
  const cases = [
    // log of the candidate, own log, last entry of the candidate, granted
    ['an equal log', [1], [1, 1], true],
    ['a longer log', [1], [2, 1], true],
    ['a shorter log', [1, 1], [1, 1], false],
    ['a log of equal length with a later term', [1], [1, 2], true],
    ['a longer log with a later term', [1], [2, 2], true],
    ['a shorter log with a later term', [1, 1], [1, 2], true],
    ['a log of equal length with an earlier term', [2], [1, 1], false],
    ['a longer log with an earlier term', [2], [2, 1], false],
    ['a shorter log with an earlier term', [2, 2], [1, 1], false],
  ] as const;
  test.each(cases)('a vote depends on the last entry: %s', (_why, log, last, granted) => {
    const member = new TestMember({ log });
    member.receive(B, voteRequest(3, last));
    expect(member.takeMessages(B)).toEqual([voteReply(3, granted)]);
  });

  test('a voter compares the log of the candidate with its whole log, including entries that are not durable yet (bug 4)', () => {
    const member = new TestMember({ log: [1], random: () => 9 });
    member.holdDisk = true;
    member.receive(C, append(1, [1, 1], [1]));
    member.tick(10);
    member.receive(B, voteRequest(3, [1, 1]));
    member.flush();
    expect(member.takeMessages(B)).toEqual([voteReply(3, false)]);
  });
});

// etcd/raft: TestLeaderOnlyCommitsLogFromCurrentTerm
describe('entries of earlier terms are not committed by counting replicas (raft.pdf §5.4.2, figure 8, bug 13)', () => {
  const cases = [
    // accepted index, commit index
    [1, 0],
    [2, 0],
    [3, 3],
  ] as const;
  test.each(cases)('if a quorum has the log up to %i, the commit index is %i', (match, committed) => {
    const member = leader({ log: [1, 2], term: 2 });
    member.receive(B, accepted(3, match));
    expect(member.status.commitIndex).toBe(committed);
  });
});
