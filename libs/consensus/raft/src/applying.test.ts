import { BrokenInvariant } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import { encodeConfiguration } from './configuration.ts';
import { sizeOf } from './entry-cache.ts';
import { acceptAll, accepted, append, commitNotice, leader } from './testing/messages.ts';
import { A, B, C, configurationOf, D, entry, index, term, TestMember } from './testing/test-member.ts';

const appliedIndexes = (member: TestMember) =>
  member.takeEffects('apply').map(({ entries }) => entries.map((one) => one.index as number));
const one = sizeOf(entry(1, 1));

describe('the core limits the size of the entries that wait for apply (bug 24)', () => {
  test('further entries are applied when earlier ones are reported as applied', () => {
    const member = new TestMember({ term: 1, applyingBytesMax: 2 * one });
    member.holdApply = true;
    member.receive(B, append(1, [0, 0], [1, 1, 1, 1, 1], 5));
    expect(appliedIndexes(member)).toEqual([[1, 2]]);
    member.step({ kind: 'applied', index: index(1) });
    expect(appliedIndexes(member)).toEqual([]);
    member.step({ kind: 'applied', index: index(2) });
    expect(appliedIndexes(member)).toEqual([[3, 4]]);
    member.step({ kind: 'applied', index: index(4) });
    expect(appliedIndexes(member)).toEqual([[5]]);
    expect(member.status).toMatchObject({ applyingIndex: 5, appliedIndex: 4 });
  });

  test('an entry above the size limit is applied alone', () => {
    const member = new TestMember({ term: 1, applyingBytesMax: 1 });
    member.receive(B, append(1, [0, 0], [1, 1, 1], 3));
    expect(appliedIndexes(member)).toEqual([[1], [2], [3]]);
  });

  test('a report for an entry that was not passed to the state stops the member', () => {
    const member = new TestMember({ log: [1, 1], applied: 1 });
    expect(() => member.step({ kind: 'applied', index: index(2) })).toThrow(BrokenInvariant);
  });
});

describe('entries that are not in the cache are loaded from the log and applied once', () => {
  test('a restarted member replays its log in batches', () => {
    const member = new TestMember({ log: [1, 1, 1, 1, 1, 1], applied: 2, applyingBytesMax: 2 * one });
    member.holdApply = true;
    member.receive(B, commitNotice(1, [6, 1]));
    expect(member.takeEffects('load')).toEqual([{ kind: 'load', id: 1, from: 3, to: 7, bytesMax: 2 * one }]);
    // The log counts only data, so the batch can exceed the size limit of the core.
    expect(appliedIndexes(member)).toEqual([[3, 4, 5, 6]]);
  });

  test('only one load is in flight, and it ends where the cache begins', () => {
    const member = new TestMember({ log: [1, 1, 1], applied: 0 });
    member.holdLoads = true;
    member.receive(B, append(1, [3, 1], [1], 4));
    member.receive(B, append(1, [4, 1], [1], 5));
    expect(member.takeEffects('load')).toMatchObject([{ from: 1, to: 4 }]);
    member.load();
    expect(appliedIndexes(member)).toEqual([
      [1, 2, 3],
      [4, 5],
    ]);
  });

  test('a log without the next entry to apply stops the member', () => {
    const member = new TestMember({ log: [1, 1, 1] });
    member.holdLoads = true;
    member.receive(B, commitNotice(1, [3, 1]));
    expect(() => member.step({ kind: 'loaded', id: 1, entries: [] })).toThrow(BrokenInvariant);
  });
});

describe('only applied entries can be compacted', () => {
  test('a report of a compacted entry that is not applied stops the member', () => {
    const member = new TestMember({ log: [1, 1, 1], applied: 2 });
    member.compact(2);
    expect(member.status).toMatchObject({ previousIndex: 2, lastIndex: 3 });
    expect(() => member.step({ kind: 'released', index: index(3) })).toThrow(BrokenInvariant);
  });

  test('a member with a compacted log knows the terms of the remaining entries', () => {
    const member = new TestMember({ log: [1, 2, 2, 3], applied: 3 });
    member.compact(3);
    member.restart();
    member.receive(B, append(3, [3, 2], [3, 3]));
    expect(member.takeMessages(B)).toEqual([accepted(3, 5)]);
  });
});

describe('a configuration takes effect when it is applied (bug 36)', () => {
  const next = configurationOf([A, B, C, D]);
  const change = (at: number) =>
    ({ index: index(at), term: term(1), kind: 'configuration', data: encodeConfiguration(next) }) as const;

  test('an appended configuration has no effect, so a truncation rolls nothing back', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: [change(1)] });
    expect(member.status.configurationIndex).toBe(0);
    member.receive(C, append(2, [0, 0], [2], 1));
    expect(member.status).toMatchObject({ configuration: configurationOf([A, B, C]), configurationIndex: 0 });
  });

  test('a configuration takes effect when it is committed and flushed, and again after a restart', () => {
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0], [], 1), entries: [change(1)] });
    expect(member.status).toMatchObject({ configuration: next, configurationIndex: 1 });
    member.restart();
    expect(member.status).toMatchObject({ configuration: next, configurationIndex: 1 });
  });

  test('a new configuration changes the quorum of the leader, which also sends the log to new members', () => {
    // The log of an elected leader already contains the change.
    const member = new TestMember({ term: 1 });
    member.receive(B, { ...append(1, [0, 0]), entries: [change(1)] });
    member.tick(10);
    member.receive(C, { kind: 'pre-vote-reply', term: term(2), granted: true });
    member.receive(C, { kind: 'vote-reply', term: term(2), granted: true });
    member.takeOutbox();
    acceptAll(member, B);
    expect(member.status.followers.map(({ id }) => id)).toEqual([B, C, D]);
    expect(member.takeMessages(D)).toMatchObject([{ kind: 'append', previousIndex: 2 }]);
    member.propose('x=1');
    member.receive(B, accepted(2, 3));
    expect(member.status.commitIndex).toBe(2);
    member.receive(D, accepted(2, 3));
    expect(member.status.commitIndex).toBe(3);
  });
});

test('invalid limits are refused', () => {
  for (const options of [{ electionTicks: 1 }, { heartbeatTicks: 10 }, { appendBytesMax: 0 }, { cacheBytesMax: 0.5 }]) {
    expect(() => new TestMember(options)).toThrow(BrokenInvariant);
  }
  expect(leader({ electionTicks: 2 }).status.role).toBe('leader');
});
