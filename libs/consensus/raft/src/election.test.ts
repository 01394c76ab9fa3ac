import { describe, expect, test } from '@jest/globals';

import {
  append,
  candidate,
  heartbeat,
  heartbeatReply,
  leader,
  preCandidate,
  preVoteReply,
  preVoteRequest,
  voteReply,
  voteRequest,
} from './testing/messages.ts';
import { A, B, C, configurationOf, D, E, TestMember } from './testing/test-member.ts';

describe('a vote is never reset within its term (bug 2)', () => {
  const cases = [
    ['a follower that learns of the leader keeps its vote', (member: TestMember) => member.receive(C, heartbeat(5)), B],
    ['a follower that campaigns without success keeps its vote', (member: TestMember) => member.tick(10), B],
  ] as const;
  test.each(cases)('%s', (_who, happen, votedFor) => {
    const member = new TestMember({ term: 4 });
    member.receive(votedFor, voteRequest(5, [0, 0]));
    member.takeOutbox();
    happen(member);
    member.takeOutbox();
    member.receive(C, voteRequest(5, [9, 9]));
    expect(member.takeMessages(C)).toEqual([voteReply(5, false)]);
    expect(member.disk.hardState).toEqual({ term: 5, votedFor });
  });

  test('a candidate that becomes a follower keeps its vote', () => {
    const member = candidate({ term: 4 });
    member.receive(B, heartbeat(5));
    member.takeOutbox();
    member.receive(C, voteRequest(5, [9, 9]));
    expect(member.takeMessages(C)).toEqual([voteReply(5, false)]);
  });

  test('a vote survives a crash', () => {
    const member = new TestMember({ term: 4 });
    member.receive(B, voteRequest(5, [0, 0]));
    member.restart();
    member.receive(C, voteRequest(5, [9, 9]));
    expect(member.takeMessages(C)).toEqual([voteReply(5, false)]);
  });

  test('a member can vote again in a later term', () => {
    const member = new TestMember({ term: 4, votedFor: B });
    member.receive(C, voteRequest(5, [0, 0]));
    expect(member.disk.hardState).toEqual({ term: 5, votedFor: C });
  });
});

describe('a candidate counts only replies to its current campaign (bug 6)', () => {
  const five = configurationOf([A, B, C, D, E]);

  test('a pre-vote does not count as a vote', () => {
    const member = candidate({ configuration: five });
    for (const from of [B, C, D, E]) member.receive(from, preVoteReply(1));
    expect(member.status.role).toBe('candidate');
  });

  test('a vote does not count as a pre-vote, and a vote of an earlier term does not count', () => {
    const member = candidate({ configuration: five });
    member.tick(10);
    for (const from of [B, C, D, E]) member.receive(from, voteReply(1));
    expect(member.status).toMatchObject({ role: 'pre-candidate', term: 1 });
    for (const from of [B, C]) member.receive(from, preVoteReply(2));
    for (const from of [B, C, D, E]) member.receive(from, voteReply(1));
    expect(member.status).toMatchObject({ role: 'candidate', term: 2 });
  });

  test('a pre-vote for another term does not count', () => {
    const member = preCandidate({ configuration: five, term: 3 });
    for (const from of [B, C, D, E]) member.receive(from, preVoteReply(3));
    for (const from of [B, C, D, E]) member.receive(from, preVoteReply(5));
    expect(member.status).toMatchObject({ role: 'pre-candidate', term: 3 });
  });
});

describe('a member that hears from a leader does not vote for another candidate (raft.pdf §6, thesis §4.2.3, bug 7)', () => {
  const cases = [
    // case, role, request, reply, term afterwards
    ['a follower ignores the candidate of a later term', 'follower', voteRequest(9, [99, 9]), [], 1],
    ['a follower refuses a pre-vote', 'follower', preVoteRequest(9, [99, 9]), [preVoteReply(1, false)], 1],
    ['a leader ignores the candidate of a later term', 'leader', voteRequest(9, [99, 9]), [], 1],
    ['a leader refuses a pre-vote', 'leader', preVoteRequest(9, [99, 9]), [preVoteReply(1, false)], 1],
  ] as const;
  test.each(cases)('while it hears from the leader, %s', (_why, who, message, replies, ofTerm) => {
    const member = who === 'leader' ? leader() : new TestMember({ random: () => 9 });
    if (who === 'follower') {
      member.receive(B, heartbeat(1));
      member.tick(9);
    }
    member.takeOutbox();
    member.receive(C, message);
    expect(member.takeMessages(C)).toEqual(replies);
    expect(member.status.term).toBe(ofTerm);
  });

  test.each([voteRequest(9, [99, 9]), preVoteRequest(9, [99, 9])])(
    'a member supports a candidate after the shortest election timeout without the leader: $kind',
    (message) => {
      const member = new TestMember({ random: () => 9 });
      member.receive(B, heartbeat(1));
      member.tick(10);
      member.takeOutbox();
      member.receive(C, message);
      expect(member.takeMessages(C)).toEqual([expect.objectContaining({ term: 9, granted: true })]);
    },
  );
});

test('a pre-vote request does not change the term of the sender or of the receiver (bug 7)', () => {
  const receiver = new TestMember({ term: 3 });
  receiver.receive(B, preVoteRequest(8, [0, 0]));
  const sender = preCandidate({ term: 3 });
  sender.tick(100);
  for (const member of [receiver, sender]) {
    expect(member.status.term).toBe(3);
    expect(member.writes.concat(member.takeEffects('store'))).toEqual([]);
  }
});

test.each([
  ['gives up for a lower id', true, A, 1, 'follower'],
  ['continues against a higher id', true, C, 1, 'candidate'],
  ['continues against a lower id with a shorter log', true, A, 0, 'candidate'],
  ['continues without yieldsPreVote', false, A, 1, 'candidate'],
] as const)('if two pre-votes overlap, a pre-candidate %s', (_rule, yieldsPreVote, other, last, role) => {
  const member = preCandidate({ id: B, term: 1, log: [1], yieldsPreVote });
  member.receive(other, preVoteRequest(2, [last, last]));
  member.receive(other, preVoteReply(2));
  expect(member.status.role).toBe(role);
});

test('a pre-vote is granted only to a candidate with an up-to-date log', () => {
  const member = new TestMember({ log: [1, 2, 2] });
  for (const last of [
    [2, 2],
    [9, 1],
    [3, 2],
  ] as const)
    member.receive(B, preVoteRequest(3, last));
  expect(member.takeMessages(B)).toEqual([preVoteReply(2, false), preVoteReply(2, false), preVoteReply(3)]);
});

test('a pre-candidate adopts the later term of a refusal (bug 8)', () => {
  const member = preCandidate({ term: 3 });
  member.receive(B, preVoteReply(7, false));
  expect(member.status).toMatchObject({ role: 'follower', term: 7 });
});

describe('a leader steps down after an election timeout without replies of a quorum (thesis §6.2, bug 9)', () => {
  const five = configurationOf([A, B, C, D, E]);
  const cases = [
    ['with replies of two of four followers, a leader has a quorum', [B, C], 'leader'],
    ['with a reply of one of four followers, a leader steps down', [B], 'follower'],
    ['without replies, a leader steps down', [], 'follower'],
  ] as const;
  test.each(cases)('%s', (_why, answering, role) => {
    const member = leader({ configuration: five });
    // Earlier replies do not count for the next check.
    for (const from of [B, C, D, E]) member.receive(from, heartbeatReply(1, 0));
    member.tick(10);
    for (const from of answering) member.receive(from, heartbeatReply(1, 10));
    member.tick(10);
    expect(member.status).toMatchObject({ role, term: 1 });
  });
});

describe('only voters campaign, but learners grant votes (bug 10)', () => {
  test('a learner does not campaign', () => {
    const member = new TestMember({ id: D, configuration: configurationOf([A, B, C], { learners: [D] }) });
    member.receive(A, heartbeat(1));
    member.tick(100);
    expect(member.status).toMatchObject({ role: 'follower', term: 1, leader: null });
  });

  test('a learner grants votes, because its configuration may be outdated (etcd#10998)', () => {
    const member = new TestMember({ id: D, configuration: configurationOf([A, B, C], { learners: [D] }) });
    member.receive(A, voteRequest(1, [0, 0]));
    expect(member.takeMessages(A)).toEqual([voteReply(1)]);
  });

  test('a joint configuration elects a leader with the votes of both halves', () => {
    const member = candidate({ configuration: configurationOf([A, B, C], { votersOutgoing: [A, D, E] }) });
    member.receive(B, voteReply(1));
    expect(member.status.role).toBe('candidate');
    member.receive(E, voteReply(1));
    expect(member.status.role).toBe('leader');
  });
});

test('a later term alone does not restart the election timeout of a follower', () => {
  const member = new TestMember({ log: [1, 1], term: 1 });
  member.tick(9);
  member.receive(B, voteRequest(2, [1, 1]));
  member.tick(1);
  expect(member.status).toMatchObject({ role: 'pre-candidate', term: 2 });
});

test('a granted vote restarts the election timeout', () => {
  const member = new TestMember({ term: 1 });
  member.tick(9);
  member.receive(B, voteRequest(2, [1, 1]));
  member.tick(9);
  expect(member.status).toMatchObject({ role: 'follower', votedFor: B });
});

test('a candidate requests votes with its complete log, after that log is durable (bug 4)', () => {
  const member = new TestMember({ log: [1] });
  member.holdDisk = true;
  member.receive(B, append(1, [1, 1], [1]));
  member.tick(10);
  expect(member.takeOutbox()).toEqual([]);
  member.flush();
  expect(member.takeMessages(C)).toEqual([preVoteRequest(2, [2, 1])]);
});

describe('a leader steps down when the replica requests it after a pause (bug 12)', () => {
  test('after a step-down, the member follows no leader, keeps its term and refuses proposals', () => {
    const member = leader();
    member.step({ kind: 'step-down' });
    expect(member.status).toMatchObject({ role: 'follower', term: 1, leader: null });
    member.propose('x=1', 7);
    expect(member.takeEffects('proposal-refused')).toEqual([{ kind: 'proposal-refused', id: 7, refusal: { code: 'no-leader' } }]);
  });

  test('a follower ignores a request to step down', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, append(1, [0, 0]));
    expect(member.step({ kind: 'step-down' })).toEqual([]);
    expect(member.status.leader).toBe(B);
  });
});

test('a change of the role, the term or the leader is reported once per step', () => {
  const member = new TestMember({ term: 1 });
  member.receive(B, heartbeat(1));
  member.receive(B, heartbeat(1));
  member.receive(C, heartbeat(2));
  member.tick(10);
  const reported = member.takeEffects('role').map(({ role, term, leader: knownLeader }) => [role, term, knownLeader]);
  expect(reported).toEqual([
    ['follower', 1, B],
    ['follower', 2, C],
    ['pre-candidate', 2, null],
  ]);
});
