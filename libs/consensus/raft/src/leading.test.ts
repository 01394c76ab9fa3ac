import { describe, expect, test } from '@jest/globals';

import { acceptAll, accepted, append, candidate, heartbeat, leader } from './testing/messages.ts';
import { A, B, C, configurationOf, entry, TestMember } from './testing/test-member.ts';

const outcome = (member: TestMember) =>
  [...member.takeEffects('proposed'), ...member.takeEffects('proposal-refused')].map((effect) =>
    effect.kind === 'proposed' ? [effect.id, effect.index] : [effect.id, effect.refusal.code],
  );

test('a new leader appends an empty entry of its term (raft.pdf §8, bug 13)', () => {
  const member = leader({ log: [1, 1, 2] });
  expect(member.disk.entries.at(-1)).toEqual(entry(4, 3));
});

describe('a leader accepts proposals, and a follower names the leader in its refusal', () => {
  const cases = [
    ['a leader', () => leader(), [7, 2]],
    ['a follower', () => followerOf(B), [7, 'not-leader']],
    ['a candidate', () => candidate(), [7, 'no-leader']],
    ['a member that knows no leader', () => new TestMember(), [7, 'no-leader']],
  ] as const;
  test.each(cases)('%s accepts a proposal only if it is the leader', (_who, create, expected) => {
    const member = create();
    const before = member.logTerms.length;
    member.propose('x=1', 7);
    expect(outcome(member)).toEqual([expected]);
    expect(member.logTerms.length - before).toBe(typeof expected[1] === 'number' ? 1 : 0);
  });
});

function followerOf(id: typeof B): TestMember {
  const member = new TestMember();
  member.receive(id, heartbeat(1));
  return member;
}

describe('a leader limits the size of uncommitted proposals', () => {
  const limits = { entryBytesMax: 100, uncommittedBytesMax: 300 };

  test('a proposal above the size limit is refused with its size', () => {
    const member = leader(limits);
    member.propose('x'.repeat(101), 7);
    expect(member.takeEffects('proposal-refused')).toEqual([
      { kind: 'proposal-refused', id: 7, refusal: { code: 'too-large', sizeBytes: 101, limitBytes: 100 } },
    ]);
  });

  test('a proposal is refused while too many bytes are not committed', () => {
    const member = leader(limits);
    acceptAll(member, B);
    for (let id = 1; id <= 4; id++) member.propose('x'.repeat(36), id);
    expect(outcome(member)).toEqual([
      [1, 2],
      [2, 3],
      [3, 4],
      [4, 'too-many-uncommitted-bytes'],
    ]);
    expect(member.status.uncommittedBytes).toBe(300);
    member.receive(B, accepted(1, 3));
    expect(member.status.uncommittedBytes).toBe(100);
    member.propose('x', 5);
    expect(outcome(member)).toEqual([[5, 5]]);
  });

  test('committed proposals count until they are durable on the leader', () => {
    const member = leader(limits);
    acceptAll(member, B, C);
    member.holdDisk = true;
    for (let id = 1; id <= 3; id++) member.propose('x'.repeat(36), id);
    acceptAll(member, B, C);
    expect(member.status).toMatchObject({ commitIndex: 4, uncommittedBytes: 300 });
    member.propose('x', 4);
    member.flush();
    member.propose('x', 5);
    expect(outcome(member)).toEqual([
      [1, 2],
      [2, 3],
      [3, 4],
      [5, 5],
      [4, 'too-many-uncommitted-bytes'],
    ]);
  });

  test('a leader without uncommitted proposals accepts a proposal of any allowed size', () => {
    const member = leader({ uncommittedBytesMax: 1 });
    member.propose('x'.repeat(1000), 1);
    expect(outcome(member)).toEqual([[1, 2]]);
  });
});

describe('if a leader loses leadership, its pending proposals have an unknown outcome and are not reported as refused (bug 21)', () => {
  const endings = [
    ['a later term', (member: TestMember) => member.receive(B, heartbeat(9))],
    ['the loss of its quorum', (member: TestMember) => member.tick(20)],
    ['a request of the replica', (member: TestMember) => member.step({ kind: 'step-down' })],
  ] as const;
  test.each(endings)('a leader that is deposed by %s reports its uncommitted proposals', (_why, end) => {
    const member = leader();
    acceptAll(member, B);
    for (const id of [11, 12, 13]) member.propose('x', id);
    // The first proposal is committed. It is applied when it is durable on this member.
    member.holdDisk = true;
    member.receive(B, accepted(1, 2));
    end(member);
    expect(member.status.role).toBe('follower');
    expect(member.takeEffects('proposals-lost')).toEqual([{ kind: 'proposals-lost', ids: [12, 13] }]);
  });

  test('a later leader can commit proposals of an ended leadership', () => {
    const member = leader();
    member.propose('x=1', 11);
    member.receive(B, append(2, [2, 1], [2], 3));
    expect(member.takeEffects('proposals-lost')).toEqual([{ kind: 'proposals-lost', ids: [11] }]);
    expect(member.appliedCommands).toEqual(['x=1']);
  });

  test('a leader without uncommitted proposals reports none at the end of its leadership', () => {
    const member = leader({ configuration: configurationOf([A, B, C]) });
    member.receive(B, heartbeat(2));
    expect(member.takeEffects('proposals-lost')).toEqual([]);
  });
});
