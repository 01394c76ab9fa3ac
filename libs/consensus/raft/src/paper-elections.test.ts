import { describe, expect, test } from '@jest/globals';

import type { MemberId } from './entry.ts';
import { append, candidate, heartbeat, leader, preCandidate, preVoteReply, voteReply, voteRequest } from './testing/messages.ts';
import { A, B, C, configurationOf, D, E, memberId, TestMember } from './testing/test-member.ts';
import { randomOf } from './testing/random.ts';

// etcd/raft: TestStartAsFollower
test('a member starts as a follower (raft.pdf §5.2)', () => {
  expect(new TestMember({ log: [1, 1, 2], votedFor: B }).status).toMatchObject({
    role: 'follower',
    term: 2,
    votedFor: B,
    leader: null,
  });
});

// etcd/raft: TestLeaderBcastBeat
test('a leader sends heartbeats to all followers once per heartbeat interval (raft.pdf §5.2)', () => {
  const member = leader({ heartbeatTicks: 3, configuration: configurationOf([A, B, C], { learners: [D] }) });
  const rounds = Array.from({ length: 6 }, () => {
    member.tick();
    return member
      .takeOutbox()
      .filter(({ message }) => message.kind === 'heartbeat')
      .map(({ to }) => to);
  });
  expect(rounds).toEqual([[], [], [B, C, D], [], [], [B, C, D]]);
});

// etcd/raft: TestFollowerStartElection, TestCandidateStartNewElection
describe('a member campaigns after an election timeout without a leader (raft.pdf §5.2, thesis §9.6)', () => {
  const cases = [
    ['a follower campaigns', () => new TestMember({ term: 3, electionTicks: 5 }), 4],
    ['a candidate without a result campaigns again', () => candidate({ term: 3, electionTicks: 5 }), 5],
  ] as const;
  test.each(cases)('after an election timeout without a leader, %s', (_who, create, nextTerm) => {
    const member = create();
    member.takeOutbox();
    member.tick(5);
    expect(member.status).toMatchObject({ role: 'pre-candidate', term: nextTerm - 1 });
    expect(member.takeOutbox()).toEqual(
      [B, C].map((to) => ({ to, message: expect.objectContaining({ kind: 'pre-vote-request', term: nextTerm }) })),
    );
    member.receive(B, preVoteReply(nextTerm));
    // The vote for itself is durable before the requests are sent.
    expect(member.status).toMatchObject({ role: 'candidate', term: nextTerm, votedFor: A });
    expect(member.disk.hardState).toEqual({ term: nextTerm, votedFor: A });
    expect(member.takeOutbox()).toEqual(
      [B, C].map((to) => ({ to, message: expect.objectContaining({ kind: 'vote-request', term: nextTerm }) })),
    );
  });
});

// etcd/raft: TestLeaderElectionInOneRoundRPC
describe('a quorum of votes wins an election, and a quorum of refusals loses it (raft.pdf §5.2)', () => {
  const cases = [
    // voters, granted, refused, role
    [1, [], [], 'leader'],
    [3, [B], [], 'leader'],
    [3, [], [], 'candidate'],
    [3, [], [B], 'candidate'],
    [3, [], [B, C], 'follower'],
    [3, [C], [B], 'leader'],
    [5, [B], [], 'candidate'],
    [5, [B, C], [], 'leader'],
    [5, [B], [C, D], 'candidate'],
    [5, [B], [C, D, E], 'follower'],
    [4, [B], [], 'candidate'],
    [4, [B, C], [], 'leader'],
  ] as const;
  test.each(cases)(
    'with %i members, votes of %j and refusals of %j, the role of the candidate is %s',
    (count, granted, refused, role) => {
      const voters = [A, B, C, D, E].slice(0, count);
      const member = candidate({ configuration: configurationOf(voters) });
      for (const from of granted) member.receive(from, voteReply(1));
      for (const from of refused) member.receive(from, voteReply(1, false));
      expect(member.status).toMatchObject({ role, term: 1 });
    },
  );

  test('two votes of the same member count once', () => {
    const member = candidate({ configuration: configurationOf([A, B, C, D, E]) });
    member.receive(B, voteReply(1));
    member.receive(B, voteReply(1));
    expect(member.status.role).toBe('candidate');
  });
});

// etcd/raft: TestFollowerVote
describe('a member grants one vote per term, to the first candidate (raft.pdf §5.2)', () => {
  const cases = [
    [null, B, true],
    [null, C, true],
    [B, B, true],
    [B, C, false],
    [C, B, false],
  ] as const;
  test.each(cases)('after a vote for %s, a request of %s is granted: %s', (votedFor, from, granted) => {
    const member = new TestMember({ term: 1, votedFor });
    member.receive(from, voteRequest(1, [0, 0]));
    expect(member.takeMessages(from)).toEqual([voteReply(1, granted)]);
    expect(member.disk.hardState).toEqual({ term: 1, votedFor: votedFor ?? from });
  });
});

// etcd/raft: TestCandidateFallback
describe('a candidate follows the leader of its term (raft.pdf §5.2)', () => {
  const cases = [
    ['an append of the current term', append(3, [0, 0])],
    ['an append of a later term', append(4, [0, 0])],
    ['a heartbeat of the current term', heartbeat(3)],
  ] as const;
  test.each(cases)('a candidate follows the leader of its term after %s', (_what, message) => {
    const member = candidate({ term: 2 });
    member.receive(B, message);
    expect(member.status).toMatchObject({ role: 'follower', term: message.term, leader: B });
  });
});

// etcd/raft: TestFollowerElectionTimeoutRandomized, TestCandidateElectionTimeoutRandomized
describe('each election timeout is drawn from one to two times the minimum (raft.pdf §5.2)', () => {
  const cases = [
    // role, preparation, number of earlier timeouts
    ['a follower', () => {}, 0],
    ['a follower that lost its leader', (member: TestMember) => void member.receive(B, heartbeat(1)), 1],
    ['a candidate', (member: TestMember) => member.tick(10), 1],
    ['a leader that was deposed', (member: TestMember) => void winElection(member).step({ kind: 'step-down' }), 3],
  ] as const;
  test.each(cases)('election timeouts are between one and two times the minimum: %s', (_who, happen, before) => {
    const waits = Array.from({ length: 10 }, (_, wanted) => {
      let drawn = 0;
      const member = new TestMember({ random: (bound) => (bound === 10 && drawn++ === before ? wanted : 0) });
      happen(member);
      member.takeOutbox();
      let ticks = 0;
      while (ticks < 100 && !member.takeOutbox().some(({ message }) => message.kind === 'pre-vote-request')) {
        member.tick();
        ticks++;
      }
      return ticks;
    });
    expect(waits).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
  });
});

/** Lets a follower win an election. It draws one timeout for the pre-vote and one for the campaign. */
function winElection(member: TestMember): TestMember {
  member.tick(10);
  member.receive(B, preVoteReply(1));
  member.receive(B, voteReply(1));
  return member;
}

// etcd/raft: TestFollowersElectionTimeoutNonconflict, TestCandidatesElectionTimeoutNonconflict
describe('two members rarely campaign at the same time (raft.pdf §5.2)', () => {
  const ids = [A, B, C, D, E].map((id) => memberId(id));
  const cases = [
    [
      'followers',
      (id: MemberId, random: (bound: number) => number) => new TestMember({ id, configuration: configurationOf(ids), random }),
    ],
    [
      'candidates',
      (id: MemberId, random: (bound: number) => number) => preCandidate({ id, configuration: configurationOf(ids), random }),
    ],
  ] as const;
  test.each(cases)('%s rarely campaign at the same time', (_who, create) => {
    let together = 0;
    for (let seed = 1; seed <= 300; seed++) {
      const random = randomOf(seed);
      const members = ids.map((id) => create(id, random));
      for (const member of members) member.takeOutbox();
      let campaigning = 0;
      for (let ticks = 0; campaigning === 0 && ticks < 100; ticks++) {
        for (const member of members) member.tick();
        campaigning = members.filter((member) => member.takeOutbox().length > 0).length;
      }
      if (campaigning > 1) together++;
    }
    // If five members draw one of ten timeouts, two of them share the shortest one in 23 % of all cases.
    expect(together / 300).toBeLessThan(0.3);
  });
});
