import { describe, expect, test } from '@jest/globals';

import type { ReadRequest } from './message.ts';
import { acceptAll, accepted, append, candidate, heartbeat, heartbeatReply, leader } from './testing/messages.ts';
import { A, B, C, configurationOf, D, E, index, term, TestMember } from './testing/test-member.ts';

const read = (member: TestMember, id: number) => member.step({ kind: 'read', id });
const results = (member: TestMember) => [
  ...member.takeEffects('read-ready').map(({ id, index: at }) => [id, at]),
  ...member.takeEffects('read-refused').map(({ id, refusal }) => [id, refusal.code]),
];
const rounds = (member: TestMember) =>
  member.takeMessages(B).flatMap((message) => (message.kind === 'heartbeat' ? [message.round] : []));

/** A leader of term 1 whose first entry is committed. */
function establishedLeader(options = {}): TestMember {
  const member = leader(options);
  acceptAll(member, B);
  member.takeOutbox();
  return member;
}

describe('a leader grants a read when a quorum has acknowledged a heartbeat round that began after the read', () => {
  test('with three members, one reply grants a read', () => {
    const member = establishedLeader();
    read(member, 1);
    expect([rounds(member), results(member)]).toEqual([[1], []]);
    member.receive(B, heartbeatReply(1, 1));
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('with five members, two replies grant a read', () => {
    const member = leader({ configuration: configurationOf([A, B, C, D, E]) });
    acceptAll(member, B, C);
    read(member, 1);
    member.receive(D, heartbeatReply(1, 1));
    expect(results(member)).toEqual([]);
    member.receive(E, heartbeatReply(1, 1));
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('a single member grants a read immediately', () => {
    const member = leader({ configuration: configurationOf([A]) });
    read(member, 1);
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('a joint configuration grants a read with replies of both halves, without learners', () => {
    const member = leader({ configuration: configurationOf([A, B], { votersOutgoing: [A, C], learners: [D] }) });
    acceptAll(member, B, C);
    read(member, 1);
    for (const from of [D, B]) member.receive(from, heartbeatReply(1, 1));
    expect(results(member)).toEqual([]);
    member.receive(C, heartbeatReply(1, 1));
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('a read returns the commit index at its arrival', () => {
    const member = establishedLeader();
    read(member, 1);
    member.propose('x=1');
    acceptAll(member, B);
    member.receive(B, heartbeatReply(1, 1));
    expect(results(member)).toEqual([[1, 1]]);
  });
});

describe('a heartbeat round that began before a read does not grant the read (bug 41)', () => {
  test('a late reply to an earlier round does not grant a read', () => {
    const member = establishedLeader();
    member.tick();
    expect(rounds(member)).toEqual([1]);
    read(member, 1);
    member.receive(B, heartbeatReply(1, 1));
    // That round has ended, so the next one can begin.
    expect([rounds(member), results(member)]).toEqual([[2], []]);
    member.receive(C, heartbeatReply(1, 1));
    expect(results(member)).toEqual([]);
    member.receive(C, heartbeatReply(1, 2));
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('reads that arrive during a round share the next round', () => {
    const member = establishedLeader();
    for (const id of [1, 2, 3]) read(member, id);
    expect(rounds(member)).toEqual([1]);
    member.receive(B, heartbeatReply(1, 1));
    expect([results(member), rounds(member)]).toEqual([[[1, 1]], [2]]);
    member.receive(B, heartbeatReply(1, 2));
    expect([results(member), rounds(member)]).toEqual([
      [
        [2, 1],
        [3, 1],
      ],
      [],
    ]);
  });

  test('a lost round is followed by a new one at the next regular heartbeat', () => {
    const member = establishedLeader();
    read(member, 1);
    member.tick(2);
    expect(rounds(member)).toEqual([1, 2, 3]);
    member.receive(C, heartbeatReply(1, 3));
    expect(results(member)).toEqual([[1, 1]]);
  });

  test('a reply to a round that never began is ignored', () => {
    const member = establishedLeader();
    member.receive(B, heartbeatReply(1, 99));
    read(member, 1);
    expect(results(member)).toEqual([]);
  });

  test('round numbers continue after a change of leadership', () => {
    const member = establishedLeader();
    member.tick(5);
    member.step({ kind: 'step-down' });
    member.tick(10);
    member.receive(B, { kind: 'pre-vote-reply', term: term(2), granted: true });
    member.receive(B, { kind: 'vote-reply', term: term(2), granted: true });
    acceptAll(member, B);
    member.takeOutbox();
    read(member, 1);
    expect(rounds(member)).toEqual([6]);
  });
});

describe('a read waits until the leader has committed an entry of its term (bug 40)', () => {
  test('a postponed read is granted by a round after the first commit', () => {
    const member = leader({ log: [1, 1], applied: 0 });
    read(member, 1);
    member.tick();
    member.receive(B, heartbeatReply(2, 1));
    expect(results(member)).toEqual([]);
    member.takeOutbox();
    member.receive(B, accepted(2, 3));
    expect(results(member)).toEqual([]);
    expect(rounds(member)).toEqual([2]);
    member.receive(B, heartbeatReply(2, 2));
    expect(results(member)).toEqual([[1, 3]]);
  });
});

describe('a read without a leader is refused and can be retried (bug 42)', () => {
  const cases = [
    ['no leader exists', () => new TestMember(), [[1, 'no-leader']]],
    ['an election is running', () => candidate(), [[1, 'no-leader']]],
    [
      'leadership ends',
      () => {
        const member = establishedLeader();
        read(member, 0);
        member.receive(B, heartbeat(2));
        member.takeEffects('read-ready');
        return member;
      },
      [[0, 'leader-lost']],
    ],
    ['the leader has too many pending reads', () => full(establishedLeader({ readsWaitingMax: 2 })), [[1, 'too-many-reads']]],
    ['the follower has too many pending reads', () => full(following({ readsWaitingMax: 2 })), [[1, 'too-many-reads']]],
  ] as const;
  test.each(cases)('a read is refused and can be retried if %s', (_why, create, expected) => {
    const member = create();
    read(member, 1);
    expect(results(member)).toEqual(expected);
  });

  test('postponed reads are refused at the end of leadership', () => {
    const member = leader();
    read(member, 1);
    member.step({ kind: 'step-down' });
    expect(results(member)).toEqual([[1, 'leader-lost']]);
  });
});

function full(member: TestMember): TestMember {
  read(member, 8);
  read(member, 9);
  return member;
}

/** A follower of B. */
function following(options = {}): TestMember {
  const member = new TestMember(options);
  member.receive(B, heartbeat(1));
  member.takeOutbox();
  return member;
}

const requests = (member: TestMember) =>
  member.takeMessages(B).filter((message): message is ReadRequest => message.kind === 'read-request');
const reply = (id: number, at: number, ofTerm = 1) => ({ kind: 'read-reply', term: term(ofTerm), id, index: index(at) }) as const;

describe('a follower sends one request for all pending reads (bug 44)', () => {
  test('reads that arrive during a request share the next request', () => {
    const member = following();
    for (const id of [1, 2, 3]) read(member, id);
    const [first, ...more] = requests(member);
    expect([first?.term, more]).toEqual([1, []]);
    member.receive(B, reply(first?.id ?? 0, 5));
    expect(results(member)).toEqual([[1, 5]]);
    const [second] = requests(member);
    member.receive(B, reply(second?.id ?? 0, 6));
    expect(results(member)).toEqual([
      [2, 6],
      [3, 6],
    ]);
    expect(requests(member)).toEqual([]);
  });

  test('a lost read request is repeated with a new id, and a reply to either one counts for earlier reads', () => {
    const member = following();
    read(member, 1);
    const [first] = requests(member);
    read(member, 2);
    member.tick();
    const [second] = requests(member);
    expect(second?.id).toBe((first?.id ?? 0) + 1);
    member.receive(B, reply(first?.id ?? 0, 5));
    expect(results(member)).toEqual([[1, 5]]);
    member.receive(B, reply(first?.id ?? 0, 9));
    expect(results(member)).toEqual([]);
    member.receive(B, reply(second?.id ?? 0, 6));
    expect(results(member)).toEqual([[2, 6]]);
  });

  test('a reply to an unknown request or to an earlier incarnation grants no read', () => {
    const member = following({ random: () => 3 });
    read(member, 1);
    const [first] = requests(member);
    for (const id of [0, 1, (first?.id ?? 0) - 1, (first?.id ?? 0) + 1]) member.receive(B, reply(id, 5));
    expect(results(member)).toEqual([]);
    const firstIds = [1, 2].map((drawn) => {
      const follower = following({ random: (bound: number) => (bound === 2 ** 32 ? drawn : 0) });
      read(follower, 1);
      return requests(follower)[0]?.id ?? 0;
    });
    expect(Math.abs((firstIds[0] ?? 0) - (firstIds[1] ?? 0))).toBeGreaterThanOrEqual(2 ** 20);
  });

  const losses = [
    ['another leader is elected', (member: TestMember) => member.receive(C, heartbeat(2))],
    ['the leader is silent', (member: TestMember) => member.tick(10)],
  ] as const;
  test.each(losses)('when %s, pending reads are refused and a late reply grants nothing', (_why, lose) => {
    const member = following();
    read(member, 1);
    const [first] = requests(member);
    lose(member);
    expect(results(member)).toEqual([[1, 'leader-lost']]);
    member.receive(B, reply(first?.id ?? 0, 5, 2));
    expect(results(member)).toEqual([]);
  });

  test('a follower without pending reads sends no request', () => {
    const member = following();
    member.tick(5);
    member.receive(B, append(1, [0, 0], [1]));
    expect(requests(member)).toEqual([]);
  });
});

const request = (id: number) => ({ kind: 'read-request', term: term(1), id }) as const;

describe('a leader grants reads of followers like its own', () => {
  test('a read of a follower is granted after a round that began after its request', () => {
    const member = establishedLeader();
    member.receive(C, request(77));
    expect(member.takeMessages(C)).toMatchObject([{ kind: 'heartbeat', round: 1 }]);
    member.receive(C, heartbeatReply(1, 1));
    expect(member.takeMessages(C)).toEqual([reply(77, 1)]);
  });

  test('a read of a follower is ignored above the limit and after the end of leadership', () => {
    const member = full(establishedLeader({ readsWaitingMax: 2 }));
    member.takeOutbox();
    member.receive(C, request(77));
    const deposed = following();
    deposed.receive(C, request(77));
    for (const one of [member, deposed]) {
      one.receive(C, heartbeatReply(1, 1));
      expect(one.takeMessages(C).filter((message) => message.kind === 'read-reply')).toEqual([]);
    }
  });
});
