import { describe, expect, test } from '@jest/globals';

import type { Configuration } from './configuration.ts';
import { encodeConfiguration } from './configuration.ts';
import type { Entry } from './entry.ts';
import type { MembershipChange } from './membership-change.ts';
import {
  acceptAll,
  accepted,
  append,
  commitNotice,
  heartbeat,
  heartbeatReply,
  leader,
  preVoteReply,
  preVoteRequest,
  voteReply,
} from './testing/messages.ts';
import { A, B, C, configurationOf, D, E, entry, index, term, TestMember } from './testing/test-member.ts';

const addVoter = (member: typeof A): MembershipChange => ({ kind: 'add', member, as: 'voter' });
const join = (member: typeof A): MembershipChange => ({ kind: 'add', member, as: 'joining' });
const remove = (member: typeof A): MembershipChange => ({ kind: 'remove', member });
const demote = (member: typeof A): MembershipChange => ({ kind: 'demote', member });

function change(member: TestMember, ...changes: readonly MembershipChange[]): unknown {
  member.step({ kind: 'change-membership', id: 7, changes });
  const [refused] = member.takeEffects('change-refused');
  return refused?.refusal ?? member.takeEffects('proposed').map(({ id, index: at, term: ofTerm }) => [id, at, ofTerm]);
}

const configurationEntry = (at: number, ofTerm: number, configuration: Configuration): Entry => ({
  ...entry(at, ofTerm),
  kind: 'configuration',
  data: encodeConfiguration(configuration),
});

/** A leader whose first entry is committed. */
function established(options: ConstructorParameters<typeof TestMember>[0] = {}): TestMember {
  const member = leader(options);
  acceptAll(member, B, C);
  member.takeOutbox();
  member.takeEffects('proposed');
  return member;
}

describe('a leader accepts one membership change at a time, after it has committed an entry of its term (thesis §4.1, bug 35)', () => {
  test('an accepted membership change returns its index and term', () => {
    expect(change(established(), addVoter(D))).toEqual([[7, 2, 1]]);
  });

  test('a follower refuses a membership change and names the leader', () => {
    const member = new TestMember({ term: 1 });
    expect(change(member, addVoter(D))).toEqual({ code: 'no-leader' });
    member.receive(B, heartbeat(1));
    expect(change(member, addVoter(D))).toEqual({ code: 'not-leader', leader: B });
  });

  test('a new leader refuses a membership change until it has committed an entry of its term', () => {
    const member = leader({ log: [1, 1], applied: 2 });
    expect(change(member, addVoter(D))).toEqual({ code: 'term-not-committed', term: 2 });
    acceptAll(member, B);
    expect(change(member, addVoter(D))).toEqual([[7, 4, 2]]);
  });

  test('a membership change is refused while another one is not committed', () => {
    const member = established();
    change(member, addVoter(D));
    expect(change(member, addVoter(E))).toEqual({ code: 'change-in-flight', index: 2 });
  });

  test('a membership change is refused while a committed one is not durable on the leader', () => {
    const member = established();
    member.holdDisk = true;
    change(member, addVoter(D));
    member.receive(B, accepted(1, 2));
    member.receive(C, accepted(1, 2));
    expect(member.status).toMatchObject({ commitIndex: 2, configurationIndex: 0 });
    expect(change(member, addVoter(E))).toEqual({ code: 'change-in-flight', index: 2 });
    member.flush();
    expect(member.status).toMatchObject({ configurationIndex: 2, lastIndex: 3 });
    // The configuration must be confirmed first.
    expect(change(member, addVoter(E))).toEqual({ code: 'change-in-flight', index: 3 });
    acceptAll(member, B, C);
    expect(change(member, addVoter(E))).toEqual([[7, 4, 1]]);
  });

  test('a membership change is refused while a change of an earlier leader may be uncommitted', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: [entry(1, 1), configurationEntry(2, 1, configurationOf([A, B, C, D]))] });
    member.tick(10);
    member.receive(C, preVoteReply(2));
    member.receive(C, voteReply(2));
    expect(member.status.role).toBe('leader');
    expect(change(member, addVoter(E))).toEqual({ code: 'change-in-flight', index: 2 });
    // The first entry of the new leader commits both. The change takes effect and is then confirmed.
    acceptAll(member, B);
    acceptAll(member, B, D);
    expect(change(member, remove(D))).toEqual([[7, 5, 2]]);
  });

  test('a membership change is refused during a joint configuration', () => {
    const member = established();
    change(member, addVoter(D), addVoter(E));
    acceptAll(member, B);
    expect(member.status).toMatchObject({ configurationIndex: 2, lastIndex: 3 });
    expect(change(member, remove(B))).toEqual({ code: 'change-in-flight', index: 3 });
  });

  test('a new leader refuses a membership change if the configuration is joint', () => {
    const member = leader({ log: [1], applied: 1, configuration: configurationOf([A, B, C], { votersOutgoing: [A, B, D] }) });
    expect(change(member, remove(B))).toEqual({ code: 'change-in-flight', index: 0 });
  });

  test('a change that was applied before a restart does not block the next one', () => {
    const member = new TestMember({ term: 1 });
    const added = configurationEntry(1, 1, configurationOf([A, B, C, D]));
    member.receive(B, { ...append(1, [0, 0], [], 1), entries: [added] });
    member.restart();
    member.tick(10);
    for (const from of [B, C]) member.receive(from, preVoteReply(2));
    for (const from of [B, C]) member.receive(from, voteReply(2));
    acceptAll(member, B, C);
    acceptAll(member, B, C);
    expect(change(member, remove(D))).toEqual([[7, 4, 2]]);
  });

  test('a membership change is refused during a leadership transfer', () => {
    const member = established();
    member.step({ kind: 'transfer', id: 1, to: B });
    expect(change(member, addVoter(D))).toEqual({ code: 'transferring', to: B });
  });

  test('an invalid membership change is refused for the current configuration', () => {
    const member = established({ membersMax: 3 });
    expect(change(member, remove(D))).toEqual({ code: 'unknown-member', member: D });
    expect(change(member, addVoter(D))).toEqual({ code: 'too-many-members', count: 4, limit: 3 });
    expect(member.status.lastIndex).toBe(1);
  });

  test('a membership change of an ended leadership has an unknown outcome', () => {
    const member = established();
    change(member, addVoter(D));
    member.step({ kind: 'step-down' });
    expect(member.takeEffects('proposals-lost')).toEqual([{ kind: 'proposals-lost', ids: [7] }]);
  });
});

describe('the current leader leaves a joint configuration when it takes effect (bug 39)', () => {
  test('a leader proposes the next configuration in the step in which the joint one takes effect', () => {
    const member = established();
    change(member, addVoter(D), addVoter(E));
    acceptAll(member, B);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(3, 1, configurationOf([A, B, C, D, E]))]);
  });

  test('a follower does not leave a joint configuration', () => {
    const member = new TestMember({ term: 1 });
    const joint = configurationOf([A, B, C, D, E], { votersOutgoing: [A, B, C] });
    member.receive(B, { ...append(1, [0, 0], [], 1), entries: [configurationEntry(1, 1, joint)] });
    expect(member.status).toMatchObject({ configurationIndex: 1, lastIndex: 1 });
  });

  test('a new leader leaves a joint configuration after it has committed an entry of its term', () => {
    const joint = configurationOf([A, B, C], { votersOutgoing: [A, B, D] });
    const member = leader({ log: [1], applied: 1, configuration: joint });
    expect(member.status.lastIndex).toBe(2);
    acceptAll(member, B);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(3, 2, configurationOf([A, B, C]))]);
  });

  test('a leader leaves a joint configuration after a failed leadership transfer', () => {
    const member = leader({ configuration: configurationOf([A, B, C], { votersOutgoing: [A, B, D] }) });
    member.step({ kind: 'transfer', id: 1, to: C });
    acceptAll(member, B);
    expect(member.status).toMatchObject({ commitIndex: 1, lastIndex: 1 });
    for (let ticks = 0; ticks < 10; ticks++) {
      member.tick();
      member.receive(B, heartbeatReply(1, ticks));
    }
    expect(member.status).toMatchObject({ role: 'leader', lastIndex: 2 });
  });
});

describe('quorums depend on the current configuration', () => {
  test('a new member counts as active until the next quorum check', () => {
    const member = leader({ configuration: configurationOf([A]) });
    member.tick(9);
    change(member, addVoter(B));
    member.tick();
    expect(member.status.role).toBe('leader');
    member.tick(10);
    expect(member.status.role).toBe('follower');
  });

  test('a leader that is no longer a voter does not count itself when it commits entries (bug 37)', () => {
    const member = established();
    change(member, remove(A));
    member.propose('x=1');
    // A and B commit the first entry. The second one needs both other members.
    member.receive(B, accepted(1, 2));
    member.receive(B, accepted(1, 3));
    expect(member.status).toMatchObject({ commitIndex: 2, configuration: configurationOf([B, C]) });
    member.receive(C, accepted(1, 3));
    expect(member.status.commitIndex).toBe(3);
  });

  test('a removed member is notified of its removal and receives no further messages', () => {
    const member = established();
    change(member, remove(C));
    member.takeOutbox();
    member.receive(B, accepted(1, 2));
    expect(member.takeMessages(C)).toEqual([commitNotice(1, [2, 1])]);
    member.propose('x=1');
    member.tick();
    expect(member.takeMessages(C)).toEqual([]);
  });
});

const removed = (): TestMember => {
  const member = established();
  change(member, remove(A));
  // The removal and its confirmation.
  for (let round = 0; round < 2; round++) acceptAll(member, B, C);
  member.tick();
  member.takeOutbox();
  return member;
};

describe('a removed or demoted leader steps down when a quorum knows of the change (bug 37)', () => {
  test('a removed leader continues while a quorum does not know of the change', () => {
    const member = removed();
    member.receive(B, heartbeatReply(1, 1));
    expect(member.status.role).toBe('leader');
    member.receive(C, heartbeatReply(1, 1));
    expect(member.status).toMatchObject({ role: 'follower', term: 1, leader: null });
  });

  test('a reply to a heartbeat without the commit index of the removal does not count', () => {
    const member = established();
    member.tick();
    change(member, remove(A));
    for (let round = 0; round < 2; round++) acceptAll(member, B, C);
    expect(member.status.configurationConfirmed).toBe(true);
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 1));
    expect(member.status.role).toBe('leader');
  });

  test('entries that a removed leader accepted earlier are committed before it steps down', () => {
    const member = established();
    change(member, remove(A));
    member.propose('x=1');
    for (const from of [B, C]) member.receive(from, accepted(1, 2));
    member.tick();
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 1));
    expect(member.status).toMatchObject({ role: 'leader', configurationIndex: 2 });
    acceptAll(member, B, C);
    member.tick();
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 2));
    expect(member.status.role).toBe('follower');
    expect(member.takeEffects('proposals-lost')).toEqual([]);
  });

  test('a removed leader asks a notified voter to campaign', () => {
    const member = removed();
    for (const from of [C, B]) member.receive(from, heartbeatReply(1, 1));
    expect(member.takeOutbox()).toEqual([{ to: B, message: { kind: 'timeout-now', term: 1 } }]);
  });

  test('a removed leader refuses requests and does not campaign afterwards', () => {
    const member = removed();
    member.propose('late', 9);
    expect(member.takeEffects('proposal-refused')).toMatchObject([{ id: 9, refusal: { code: 'transferring', to: null } }]);
    expect(change(member, addVoter(A))).toEqual({ code: 'transferring', to: null });
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 1));
    member.tick(100);
    expect(member.status).toMatchObject({ role: 'follower', term: 1 });
  });

  test('a demoted leader steps down like a removed one', () => {
    const member = established();
    change(member, demote(A));
    for (let round = 0; round < 2; round++) acceptAll(member, B, C);
    member.tick();
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 1));
    expect(member.status).toMatchObject({ role: 'follower', configuration: configurationOf([B, C], { learners: [A] }) });
  });
});

const joining = (...members: readonly (typeof A)[]): TestMember => {
  const member = established({ promotionTicks: 2, electionTicks: 5 });
  change(member, ...members.map(join));
  acceptAll(member, B, C, ...members);
  return member;
};

const pass = (member: TestMember, ...answering: readonly (typeof A)[]): void => {
  member.tick();
  const [beat] = member.takeOutbox().flatMap(({ message }) => (message.kind === 'heartbeat' ? [message.round] : []));
  for (const from of answering) {
    member.receive(from, heartbeatReply(1, beat ?? 0));
    member.receive(from, accepted(1, member.status.lastIndex));
  }
};

describe('a joining learner becomes a voter automatically', () => {
  test('a joining learner is promoted after it has kept up and replied for the required time', () => {
    const member = joining(D);
    for (let ticks = 0; ticks < 2; ticks++) pass(member, B, C, D);
    expect(member.status.configuration).toEqual(configurationOf([A, B, C, D]));
  });

  test('the promotion of a learner removes the voter that it replaces in the same change', () => {
    const member = joining(D);
    member.step({ kind: 'replacements', replacements: new Map([[D, C]]) });
    pass(member, B, C, D);
    pass(member);
    const { lastIndex } = member.status;
    member.receive(B, accepted(1, lastIndex));
    expect(member.status.configuration).toEqual(configurationOf([A, B, D], { votersOutgoing: [A, B, C] }));
    member.receive(B, accepted(1, member.status.lastIndex));
    expect(member.status.configuration).toEqual(configurationOf([A, B, D]));
  });

  test('a joining learner that lags is not promoted', () => {
    const member = joining(D);
    // An entry that the learner does not accept.
    member.propose('x=1');
    for (let ticks = 0; ticks < 50; ticks++) {
      member.tick();
      member.receive(D, heartbeatReply(1, ticks + 1));
      for (const from of [B, C]) {
        member.receive(from, heartbeatReply(1, ticks + 1));
        member.receive(from, accepted(1, member.status.lastIndex));
      }
    }
    expect(member.status.configuration).toEqual(configurationOf([A, B, C], { learners: [D], learnersJoining: [D] }));
  });

  test('several learners are promoted in one change with a joint configuration', () => {
    const member = joining(D, E);
    for (let ticks = 0; ticks < 3; ticks++) pass(member, B, C, D, E);
    const stored = member.takeEffects('store').flatMap(({ entries }) => entries);
    expect(stored.slice(-3)).toEqual([
      configurationEntry(3, 1, configurationOf([A, B, C, D, E], { votersOutgoing: [A, B, C] })),
      configurationEntry(4, 1, configurationOf([A, B, C, D, E])),
      configurationEntry(5, 1, configurationOf([A, B, C, D, E])),
    ]);
  });

  test('a promotion waits for a membership change and for a leadership transfer', () => {
    const member = joining(D);
    change(member, addVoter(E));
    for (let ticks = 0; ticks < 4; ticks++) pass(member, D);
    expect(member.status).toMatchObject({ configurationIndex: 2, lastIndex: 3 });
    acceptAll(member, B, C, D);
    expect(member.status).toMatchObject({ configurationIndex: 3, lastIndex: 4 });
    member.step({ kind: 'transfer', id: 1, to: E });
    pass(member, B, C, D);
    expect(member.status.lastIndex).toBe(4);
  });

  test('a learner that was removed and added again starts with a new required time', () => {
    const member = joining(D);
    pass(member, B, C, D);
    change(member, remove(D));
    acceptAll(member, B, C);
    pass(member, B, C);
    change(member, join(D));
    acceptAll(member, B, C, D);
    pass(member, B, C, D);
    expect(member.status).toMatchObject({ configurationIndex: 4, lastIndex: 4 });
    pass(member, B, C, D);
    expect(member.status.configuration).toEqual(configurationOf([A, B, C, D]));
  });

  test('a learner that is not joining is not promoted', () => {
    const member = established({ promotionTicks: 1 });
    change(member, { kind: 'add', member: D, as: 'learner' });
    acceptAll(member, B, C, D);
    for (let ticks = 0; ticks < 20; ticks++) pass(member, B, C, D);
    expect(member.status.configuration).toEqual(configurationOf([A, B, C], { learners: [D] }));
  });
});

describe('a member does not campaign before a committed configuration takes effect (bug 36)', () => {
  const next = configurationOf([A, B, C, D]);
  const knowing = (): TestMember => {
    const member = new TestMember({ term: 1 });
    member.holdDisk = true;
    member.receive(B, { ...append(1, [0, 0], [], 2), entries: [entry(1, 1), configurationEntry(2, 1, next)] });
    expect(member.status).toMatchObject({ commitIndex: 2, configurationIndex: 0 });
    return member;
  };

  test('a pending configuration suppresses a campaign after the election timeout', () => {
    const member = knowing();
    member.tick(100);
    expect(member.status.role).toBe('follower');
    member.flush();
    member.tick(10);
    expect(member.status).toMatchObject({ role: 'pre-candidate', configuration: next });
  });

  test('a pending configuration suppresses a campaign on request of the leader', () => {
    const member = knowing();
    member.receive(B, { kind: 'timeout-now', term: term(1) });
    expect(member.status).toMatchObject({ role: 'follower', term: 1, leader: B });
  });

  test('an installed snapshot contains the pending configuration, so the member can campaign', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: [configurationEntry(1, 1, next)] });
    member.receive(B, { kind: 'snapshot', term: term(1), index: index(9), indexTerm: term(1) });
    const applied = [entry(9, 1)];
    member.install({ index: index(9), term: term(1), applied, configuration: next, configurationIndex: index(1) });
    member.tick(10);
    expect(member.status).toMatchObject({ role: 'pre-candidate', configuration: next });
  });

  test('an uncommitted configuration does not prevent a campaign', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: [configurationEntry(1, 1, next)] });
    member.tick(10);
    expect(member.status).toMatchObject({ role: 'pre-candidate', configurationIndex: 0 });
  });
});

describe('the first of two configurations in a log is committed, even without a message from the leader', () => {
  const first = configurationOf([A, B, C, D]);
  const second = configurationOf([A, B, C, D, E]);
  const three = [entry(1, 1), configurationEntry(2, 1, first), configurationEntry(3, 1, second)];

  test('a follower commits the first of two appended configurations (bug 36)', () => {
    for (const cut of [3, 2]) {
      const member = new TestMember({ term: 1 });
      member.receive(B, { ...append(1, [0, 0]), entries: three.slice(0, cut) });
      member.receive(B, { ...append(1, [cut, 1]), entries: three.slice(cut) });
      expect(member.status).toMatchObject({ commitIndex: 2, configuration: first });
    }
  });

  test('a restarted member applies the first of two configurations before it campaigns (bug 38)', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: three });
    member.restart(0, 9);
    expect(member.status).toMatchObject({ appliedIndex: 0, commitIndex: 2, configurationIndex: 0 });
    member.holdLoads = true;
    member.tick(100);
    expect(member.status.role).toBe('follower');
    member.load();
    member.tick(10);
    expect(member.status).toMatchObject({ role: 'pre-candidate', configuration: first, appliedIndex: 2 });
  });

  test('an overwritten configuration does not count as the first of two', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: three.slice(0, 2) });
    member.receive(C, { ...append(2, [1, 1]), entries: [entry(2, 2), configurationEntry(3, 2, second)] });
    expect(member.status).toMatchObject({ commitIndex: 0, lastIndex: 3 });
  });
});

const confirmed = (member: TestMember): boolean => member.status.configurationConfirmed;

describe('a configuration with different voters is confirmed by a second entry (bug 38)', () => {
  const four = configurationOf([A, B, C, D]);

  test('the leader proposes the second entry when the configuration takes effect', () => {
    const member = established();
    expect(confirmed(member)).toBe(true);
    change(member, addVoter(D));
    acceptAll(member, B, C);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(3, 1, four)]);
    expect(confirmed(member)).toBe(false);
    acceptAll(member, B, D);
    expect(member.status).toMatchObject({ configurationIndex: 3, lastIndex: 3 });
    expect(confirmed(member)).toBe(true);
    // The configuration is confirmed only once.
    member.tick(20);
    expect(member.status.lastIndex).toBe(3);
  });

  test('after a joint configuration, the next configuration is confirmed', () => {
    const member = established();
    change(member, remove(C), addVoter(D));
    const next = configurationOf([A, B, D]);
    acceptAll(member, B);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(3, 1, next)]);
    expect(confirmed(member)).toBe(false);
    acceptAll(member, B);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(4, 1, next)]);
    expect(confirmed(member)).toBe(false);
    acceptAll(member, B);
    expect(member.status).toMatchObject({ configurationIndex: 4, lastIndex: 4, configuration: next });
    expect(confirmed(member)).toBe(true);
  });

  test('a change of learners needs no confirmation', () => {
    const member = established();
    change(member, { kind: 'add', member: D, as: 'learner' });
    acceptAll(member, B, C);
    expect(member.status).toMatchObject({ configurationIndex: 2, lastIndex: 2 });
    expect(confirmed(member)).toBe(true);
  });

  test('a new leader confirms the configuration of its predecessor', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0], [], 1), entries: [configurationEntry(1, 1, four)] });
    expect(member.status).toMatchObject({ configurationIndex: 1, configurationConfirmed: false });
    member.tick(20);
    for (const from of [B, C]) member.receive(from, preVoteReply(2));
    for (const from of [B, C]) member.receive(from, voteReply(2));
    expect(member.status).toMatchObject({ role: 'leader', lastIndex: 2 });
    acceptAll(member, B, C);
    expect(member.status.lastIndex).toBe(3);
    acceptAll(member, B, C);
    expect(member.status).toMatchObject({ configurationIndex: 3, lastIndex: 3, configurationConfirmed: true });
  });

  test('the first leader after a restart or a snapshot confirms the configuration', () => {
    const restarted = new TestMember({ term: 1 });
    restarted.receive(B, { ...append(1, [0, 0], [], 1), entries: [configurationEntry(1, 1, four)] });
    restarted.restart();
    expect(restarted.status.appliedIndex).toBe(1);
    expect(confirmed(restarted)).toBe(false);

    // The log no longer contains the change.
    const released = new TestMember({ term: 1 });
    released.receive(B, { ...append(1, [0, 0], [], 2), entries: [configurationEntry(1, 1, four), entry(2, 1)] });
    released.compact(1);
    released.restart();
    expect(released.status).toMatchObject({ previousIndex: 1, configuration: four });
    expect(confirmed(released)).toBe(false);

    const member = new TestMember({ term: 1 });
    member.receive(B, { kind: 'snapshot', term: term(1), index: index(9), indexTerm: term(1) });
    const applied = [entry(9, 1)];
    member.install({ index: index(9), term: term(1), applied, configuration: four, configurationIndex: index(0) });
    expect(confirmed(member)).toBe(false);
    member.restart();
    expect(confirmed(member)).toBe(false);
    member.tick(20);
    for (const from of [B, C]) member.receive(from, preVoteReply(2));
    for (const from of [B, C]) member.receive(from, voteReply(2));
    acceptAll(member, B, C);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(11, 2, four)]);
  });

  test('a removed leader confirms the configuration before it steps down', () => {
    const member = established();
    change(member, remove(A));
    acceptAll(member, B, C);
    expect(member.takeEffects('store').at(-1)?.entries).toEqual([configurationEntry(3, 1, configurationOf([B, C]))]);
    member.tick();
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 1));
    expect(member.status.role).toBe('leader');
    acceptAll(member, B, C);
    expect(confirmed(member)).toBe(true);
    member.tick();
    for (const from of [B, C]) member.receive(from, heartbeatReply(1, 2));
    expect(member.status.role).toBe('follower');
  });

  test('after a power loss, the remaining member needs no vote of the removed one', () => {
    const two = configurationOf([A, B]);
    const member = leader({ configuration: two });
    acceptAll(member, B);
    change(member, remove(B));
    acceptAll(member, B);
    expect(member.status).toMatchObject({ lastIndex: 3, configurationConfirmed: true, configuration: configurationOf([A]) });
    // The restart resets the state to its beginning, but not the log.
    member.restart(0, 9);
    expect(member.status).toMatchObject({ configuration: two, appliedIndex: 0, commitIndex: 2 });
    member.tick(20);
    expect(member.status).toMatchObject({ role: 'leader', configuration: configurationOf([A]) });
  });
});

describe('late replies of a removed member are ignored (bug 7)', () => {
  const replies = [
    { kind: 'stale-term', term: term(9) },
    { kind: 'append-accepted', term: term(9), matchIndex: index(1) },
    { kind: 'append-rejected', term: term(9), rejectedIndex: index(1), hintIndex: index(0), hintTerm: term(0) },
    heartbeatReply(9, 1),
    preVoteReply(9, false),
    voteReply(9, false),
  ] as const;
  test.each(replies)('a late $kind of a removed member does not end leadership, whatever its term is', (reply) => {
    const member = established({ configuration: configurationOf([A, B, C, D]) });
    change(member, remove(D));
    acceptAll(member, B, C);
    member.receive(D, reply);
    expect(member.status).toMatchObject({ role: 'leader', term: 1 });
    // The same reply of a member counts.
    member.receive(B, reply);
    expect(member.status).toMatchObject({ role: 'follower', term: 9 });
  });
});

const committed = (commit: number) => ({ kind: 'committed', term: term(1), commit: index(commit), commitTerm: term(1) }) as const;

const knowing = (configuration: Configuration) => {
  const member = new TestMember({ log: [1, 1, 1], applied: 2, configuration });
  member.receive(B, preVoteRequest(2, [2, 1]));
  return member.takeMessages(B);
};

describe('a member that must not campaign reports its commit index to a pre-candidate with a shorter log (bug 37)', () => {
  const learner = configurationOf([B, C], { learners: [A] });

  test('a member that must not campaign refuses the pre-vote, because the other member may lack the reason', () => {
    expect(knowing(learner)).toEqual([committed(2), preVoteReply(1, false)]);
  });

  test('a voter reports no commit index to a pre-candidate', () => {
    expect(knowing(configurationOf([A, B, C]))).toEqual([preVoteReply(1, false)]);
  });

  test('a member adopts a reported commit index if its log contains the entry', () => {
    const member = new TestMember({ log: [1, 1, 1] });
    member.receive(D, committed(5));
    expect(member.status.commitIndex).toBe(0);
    member.receive(D, { ...committed(3), commitTerm: term(2) });
    expect(member.status.commitIndex).toBe(0);
    member.receive(D, committed(2));
    expect(member.status).toMatchObject({ commitIndex: 2, leader: null });
  });

  test('a reported commit index counts, whatever its term is', () => {
    const member = new TestMember({ log: [1, 1, 1], term: 5 });
    member.receive(D, committed(2));
    expect(member.status).toMatchObject({ commitIndex: 2, term: 5 });
    member.receive(D, { ...committed(3), term: term(9) });
    expect(member.status).toMatchObject({ commitIndex: 3, term: 5 });
  });

  test('a receiver with a higher commit index replies with it, because the sender may not know that it is a voter', () => {
    const member = new TestMember({ log: [1, 1, 1], applied: 2 });
    member.receive(D, committed(1));
    expect(member.takeMessages(D)).toEqual([committed(2)]);
    member.receive(D, committed(2));
    expect(member.takeMessages(D)).toEqual([]);
  });
});
