import { describe, expect, test } from '@jest/globals';

import {
  accepted,
  append,
  heartbeat,
  heartbeatReply,
  leader,
  preCandidate,
  preVoteReply,
  preVoteRequest,
  rejected,
  voteReply,
  voteRequest,
} from './testing/messages.ts';
import { A, B, C, configurationOf, TestMember } from './testing/test-member.ts';

/** A member whose last write is in flight and whose election timeout has elapsed. */
function withSlowDisk(): TestMember {
  const member = new TestMember({ log: [1, 1], term: 1, random: () => 9 });
  member.holdDisk = true;
  member.receive(C, append(1, [2, 1], [1]));
  member.tick(10);
  return member;
}

describe('a durable message is sent after all earlier writes are durable (thesis §3.8, bug 3)', () => {
  const cases = [
    ['a vote', voteRequest(2, [9, 1]), voteReply(2)],
    ['a refused vote', voteRequest(2, [1, 1]), voteReply(2, false)],
    ['a pre-vote', preVoteRequest(2, [9, 1]), preVoteReply(2)],
    ['a refused pre-vote', preVoteRequest(2, [1, 1]), preVoteReply(1, false)],
    ['accepted entries', append(1, [3, 1], [1]), accepted(1, 4)],
    ['accepted entries that another write already covers', append(1, [2, 1], [1]), accepted(1, 3)],
    ['refused entries', append(1, [8, 1], [1]), rejected(1, 8, [3, 1])],
    ['a stale term', append(0, [0, 0]), { kind: 'stale-term', term: 1 }],
  ] as const;
  test.each(cases)('a message is sent after all earlier writes are durable: %s', (_what, message, reply) => {
    const member = withSlowDisk();
    const from = message.kind === 'append' ? C : B;
    member.receive(from, message);
    expect(member.takeOutbox()).toEqual([]);
    member.flush(1);
    expect(member.takeOutbox()).toEqual([{ to: C, message: accepted(1, 3) }]);
    member.flush();
    expect(member.takeMessages(from)).toEqual([reply]);
  });

  test('a durable message does not leave with the write of an earlier step', () => {
    const member = new TestMember({ term: 1 });
    member.holdDisk = true;
    member.receive(B, heartbeat(2));
    member.takeOutbox();
    member.receive(B, append(2, [0, 0], [2]));
    member.flush(1);
    expect(member.takeOutbox()).toEqual([]);
    member.flush();
    expect(member.takeMessages(B)).toEqual([accepted(2, 1)]);
  });

  test('a durable message is sent immediately if no write is in flight', () => {
    const member = new TestMember({ log: [1], term: 1 });
    expect(member.receive(B, append(1, [1, 1])).map((effect) => effect.kind)).toEqual(['send', 'role']);
  });
});

describe('term and vote are stored in one write before a message announces them (raft.pdf §5.1, §5.2, bug 1)', () => {
  test('a granted vote is sent after it is durable', () => {
    const member = new TestMember({ term: 1 });
    member.holdDisk = true;
    member.receive(B, voteRequest(2, [0, 0]));
    expect(member.writes).toEqual([
      {
        kind: 'store',
        sequence: 1,
        hardState: { term: 2, votedFor: B },
        entries: [],
        messages: [{ to: B, message: voteReply(2) }],
      },
    ]);
    expect(member.takeOutbox()).toEqual([]);
  });

  test('a candidate requests votes and counts its own vote after both are durable', () => {
    const member = preCandidate({ term: 1 });
    member.takeOutbox();
    member.holdDisk = true;
    member.receive(B, preVoteReply(2));
    expect(member.writes.map((write) => write.kind === 'store' && write.hardState)).toEqual([{ term: 2, votedFor: A }]);
    expect(member.takeOutbox()).toEqual([]);
    // The vote of B is not enough without the vote of the candidate.
    member.receive(B, voteReply(2));
    expect(member.status.role).toBe('candidate');
    member.flush();
    expect(member.status.role).toBe('leader');
  });

  test('the only member of a cluster becomes the leader after its vote is durable', () => {
    const member = new TestMember({ configuration: configurationOf([A]) });
    member.holdDisk = true;
    member.tick(10);
    expect(member.status.role).toBe('candidate');
    member.flush(1);
    expect(member.status.role).toBe('leader');
  });

  test('the write of an earlier campaign does not count for the current one', () => {
    const member = preCandidate({ term: 1, random: () => 0 });
    member.holdDisk = true;
    member.receive(B, preVoteReply(2));
    member.tick(10);
    member.receive(B, preVoteReply(3));
    expect(member.status).toMatchObject({ role: 'candidate', term: 3 });
    member.receive(B, voteReply(3));
    member.flush(1);
    expect(member.status.role).toBe('candidate');
    member.flush();
    expect(member.status.role).toBe('leader');
  });
});

describe('a leader sends entries before its own write is durable, and counts itself afterwards (thesis §10.2.1, bug 20)', () => {
  test('with two members, an entry is committed after the write of the leader', () => {
    const member = leader();
    member.receive(B, accepted(1, 1));
    member.takeOutbox();
    member.holdDisk = true;
    member.propose('x=1');
    expect(member.takeMessages(B)).toHaveLength(1);
    member.receive(B, accepted(1, 2));
    expect(member.status.commitIndex).toBe(1);
    member.flush();
    expect(member.status.commitIndex).toBe(2);
  });

  test('a quorum of followers commits an entry, and the leader applies it after its own write', () => {
    const member = leader();
    member.receive(B, accepted(1, 1));
    member.holdDisk = true;
    member.propose('x=1');
    member.receive(B, accepted(1, 2));
    member.receive(C, accepted(1, 2));
    expect(member.status).toMatchObject({ commitIndex: 2, applyingIndex: 1 });
    member.flush();
    expect(member.appliedCommands).toEqual(['x=1']);
  });
});

test('a follower applies only entries that are durable in its own log (bug 23)', () => {
  const member = new TestMember({ term: 1 });
  member.holdDisk = true;
  member.receive(B, append(1, [0, 0], [1], 1));
  member.receive(B, append(1, [1, 1], [1], 2));
  expect(member.status).toMatchObject({ commitIndex: 2, flushedIndex: 0, applyingIndex: 0 });
  member.flush(1);
  expect(member.status).toMatchObject({ flushedIndex: 1, applyingIndex: 1 });
  member.flush();
  expect(member.status.applyingIndex).toBe(2);
});

describe('heartbeats do not wait for the disk (bug 29)', () => {
  test('a follower replies to a heartbeat immediately, even in a new term', () => {
    const member = withSlowDisk();
    member.receive(B, heartbeat(2, 0, 7));
    expect(member.takeMessages(B)).toEqual([heartbeatReply(2, 7)]);
  });

  test('a leader sends heartbeats while its disk is busy', () => {
    const member = leader();
    member.holdDisk = true;
    member.propose('x=1');
    member.takeOutbox();
    member.tick();
    expect(member.takeMessages().map((message) => message.kind)).toEqual(['heartbeat', 'heartbeat']);
  });
});
