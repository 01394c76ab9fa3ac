import { describe, expect, test } from '@jest/globals';

import { acceptAll, accepted, append, heartbeat, heartbeatReply, leader, voteReply, voteRequest } from './testing/messages.ts';
import { A, B, C, configurationOf, D, E, index, term, TestMember } from './testing/test-member.ts';

const timeoutNow = (ofTerm: number) => ({ kind: 'timeout-now', term: term(ofTerm) }) as const;

function transfer(member: TestMember, to: typeof A | null): unknown {
  member.step({ kind: 'transfer', id: 3, to });
  return member.takeEffects('transfer-refused').map(({ id, refusal }) => [id, refusal]);
}

function established(options: ConstructorParameters<typeof TestMember>[0] = {}): TestMember {
  const member = leader(options);
  acceptAll(member, B, C);
  member.takeOutbox();
  return member;
}

const endings = (member: TestMember) => member.takeEffects('transfer-ended').map(({ outcome }) => outcome);

describe('leadership is transferred only to another voter (bug 11)', () => {
  const five = configurationOf([A, B, C], { votersOutgoing: [A, B, D], learners: [E] });
  const cases = [
    ['the leader itself', A, { code: 'already-leader' }],
    ['a learner', E, { code: 'not-a-voter', member: E }],
    ['an outgoing voter', D, { code: 'not-a-voter', member: D }],
    ['an unknown member', 9 as typeof A, { code: 'unknown-member', member: 9 }],
  ] as const;
  test.each(cases)('leadership is not transferred to %s', (_why, to, refusal) => {
    const member = leader({ configuration: five });
    expect(transfer(member, to)).toEqual([[3, refusal]]);
    expect(member.status.transferringTo).toBeNull();
  });

  test('a follower refuses a leadership transfer and names the leader', () => {
    const member = new TestMember({ term: 1 });
    expect(transfer(member, B)).toEqual([[3, { code: 'no-leader' }]]);
    member.receive(B, heartbeat(1));
    expect(transfer(member, C)).toEqual([[3, { code: 'not-leader', leader: B }]]);
  });

  test('a second leadership transfer is refused during the first one', () => {
    const member = established();
    expect([transfer(member, B), transfer(member, C), transfer(member, B)]).toEqual([
      [],
      [[3, { code: 'transferring', to: B }]],
      [[3, { code: 'transferring', to: B }]],
    ]);
  });

  test('without a target, leadership goes to the most up-to-date voter that replies', () => {
    const member = established({ configuration: configurationOf([A, B, C, D], { learners: [E] }) });
    member.propose('x=1');
    acceptAll(member, C, E);
    expect([transfer(member, null), member.status.transferringTo]).toEqual([[], C]);
    expect(transfer(leader({ configuration: configurationOf([A]) }), null)).toEqual([[3, { code: 'no-other-voter' }]]);
  });

  test('without a target, a voter that replies is preferred to a silent one with a longer log', () => {
    const member = leader();
    acceptAll(member, B, C);
    member.propose('x=1');
    acceptAll(member, C);
    // After the quorum check, only one of them replies.
    for (let ticks = 0; ticks < 10; ticks++) member.tick();
    member.receive(B, heartbeatReply(1, 10));
    transfer(member, null);
    expect(member.status.transferringTo).toBe(B);
  });
});

describe('the target of a leadership transfer starts an election when its log is complete (bug 11)', () => {
  test('an up-to-date target is asked to campaign immediately', () => {
    const member = established();
    transfer(member, B);
    expect(member.takeOutbox()).toEqual([{ to: B, message: timeoutNow(1) }]);
  });

  test('a target that lags is asked to campaign after it has caught up', () => {
    const member = established();
    member.propose('x=1');
    member.propose('x=2');
    member.takeOutbox();
    transfer(member, B);
    member.receive(B, accepted(1, 2));
    expect(member.takeMessages(B)).not.toContainEqual(timeoutNow(1));
    member.receive(B, accepted(1, 3));
    expect(member.takeMessages(B)).toContainEqual(timeoutNow(1));
  });

  test('the request to campaign is repeated with each tick', () => {
    const member = established();
    transfer(member, B);
    member.takeOutbox();
    member.tick();
    expect(member.takeMessages(B)).toContainEqual(timeoutNow(1));
  });
});

describe('a leader refuses proposals during a leadership transfer (bug 11)', () => {
  test('a refusal during a leadership transfer names the target', () => {
    const member = established();
    transfer(member, B);
    member.propose('x=1', 5);
    expect(member.takeEffects('proposal-refused')).toEqual([
      { kind: 'proposal-refused', id: 5, refusal: { code: 'transferring', to: B } },
    ]);
  });

  test('a leadership transfer ends after an election timeout, and the leader accepts proposals again', () => {
    const member = established();
    transfer(member, B);
    member.tick(9);
    expect(endings(member)).toEqual([]);
    member.receive(C, heartbeatReply(1, 9));
    member.tick();
    expect(endings(member)).toEqual(['timed-out']);
    expect(member.status).toMatchObject({ role: 'leader', transferringTo: null });
    member.propose('x=1', 6);
    expect(member.takeEffects('proposed').at(-1)).toMatchObject({ id: 6 });
  });

  test('a leadership transfer ends when its target is removed', () => {
    const member = established();
    member.step({ kind: 'change-membership', id: 1, changes: [{ kind: 'remove', member: B }] });
    transfer(member, B);
    member.receive(C, accepted(1, 2));
    expect(endings(member)).toEqual(['target-left']);
    expect(member.status.role).toBe('leader');
  });

  test('a leadership transfer ends with the leadership', () => {
    const member = established();
    transfer(member, B);
    member.receive(B, voteRequest(2, [1, 1], true));
    expect(endings(member)).toEqual(['leadership-ended']);
    expect(member.status).toMatchObject({ role: 'follower', term: 2, votedFor: B });
  });
});

describe('the target of a leadership transfer starts an election immediately, without a pre-vote (thesis §3.10, bug 11)', () => {
  test('members vote for the target of a transfer even if they hear from the leader', () => {
    const target = new TestMember({ log: [1, 1], term: 1 });
    target.receive(B, heartbeat(1));
    target.takeOutbox();
    target.receive(B, timeoutNow(1));
    expect(target.takeMessages(C)).toEqual([voteRequest(2, [2, 1], true)]);
    const voter = new TestMember({ id: C, log: [1, 1], term: 1 });
    voter.receive(B, heartbeat(1));
    voter.takeOutbox();
    voter.receive(A, voteRequest(2, [2, 1], true));
    expect(voter.takeMessages(A)).toEqual([voteReply(2)]);
  });

  test('members do not vote for the target of a transfer if its log is outdated', () => {
    const voter = new TestMember({ id: C, log: [1, 1, 1], term: 1 });
    voter.receive(B, heartbeat(1));
    voter.takeOutbox();
    voter.receive(A, voteRequest(2, [2, 1], true));
    expect(voter.takeMessages(A)).toEqual([voteReply(2, false)]);
  });

  test('a later campaign of the target is an ordinary one', () => {
    const target = new TestMember({ log: [1], term: 1 });
    target.receive(B, timeoutNow(1));
    target.takeOutbox();
    target.tick(10);
    for (const from of [B, C]) target.receive(from, { kind: 'pre-vote-reply', term: term(3), granted: true });
    expect(target.takeMessages(C)).toContainEqual(voteRequest(3, [1, 1]));
  });

  test('pending reads of the target are refused and can be retried', () => {
    const target = new TestMember({ log: [1], term: 1 });
    target.receive(B, heartbeat(1));
    target.step({ kind: 'read', id: 4 });
    target.receive(B, timeoutNow(1));
    expect(target.takeEffects('read-refused')).toEqual([{ kind: 'read-refused', id: 4, refusal: { code: 'leader-lost' } }]);
  });

  test('a single voter becomes the leader after its own vote is durable', () => {
    const target = new TestMember({ log: [1], term: 1, configuration: configurationOf([A]) });
    target.holdDisk = true;
    target.receive(B, timeoutNow(1));
    expect(target.status.role).toBe('candidate');
    target.flush();
    expect(target.status).toMatchObject({ role: 'leader', term: 2 });
  });

  const learner = configurationOf([B, C], { learners: [A] });
  test('a learner ignores a request to campaign', () => {
    const target = new TestMember({ log: [1], term: 1, configuration: learner });
    target.receive(B, timeoutNow(1));
    expect(target.status).toMatchObject({ role: 'follower', term: 1, leader: B });
  });

  test('a member that installs a snapshot ignores a request to campaign', () => {
    const target = new TestMember({ term: 1 });
    target.receive(B, { kind: 'snapshot', term: term(1), index: index(9), indexTerm: term(1) });
    target.receive(B, timeoutNow(1));
    expect(target.status).toMatchObject({ role: 'follower', installing: true });
  });

  test('a request to campaign of an earlier term is refused with the current term', () => {
    const target = new TestMember({ log: [1], term: 4 });
    target.receive(B, timeoutNow(3));
    expect(target.takeMessages(B)).toEqual([{ kind: 'stale-term', term: 4 }]);
    expect(target.status.role).toBe('follower');
  });

  test('a request to campaign of a later term is accepted', () => {
    const target = new TestMember({ log: [1], term: 1 });
    target.receive(B, timeoutNow(3));
    expect(target.status).toMatchObject({ role: 'candidate', term: 4 });
  });
});

test('a member that becomes the leader again has no leadership transfer', () => {
  const member = established();
  transfer(member, B);
  member.receive(B, voteRequest(2, [1, 1], true));
  member.receive(B, append(2, [1, 1], [2]));
  member.takeOutbox();
  member.receive(B, timeoutNow(2));
  for (const from of [B, C]) member.receive(from, voteReply(3));
  expect(member.status).toMatchObject({ role: 'leader', term: 3, transferringTo: null });
});
