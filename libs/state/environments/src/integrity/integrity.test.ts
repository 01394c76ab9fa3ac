import { describe, expect, test } from '@jest/globals';

import { alarmRequiringStop, isInAgreement, readIntegrity } from './integrity.ts';
import type { CommandBody } from '../commands/command.ts';
import { bootstrapOf, bytesOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const hashes = (byte: number): Uint8Array => new Uint8Array(56).fill(byte);
const right = hashes(1);

/** The state of a cluster with this number of members. */
function memberOf(count: number): TestMember {
  const member = new TestMember();
  const members = Array.from({ length: count }, (_, i) => ({
    memberId: i + 1,
    diskId: new Uint8Array(16).fill(i),
    address: `m${i + 1}:7381`,
  }));
  member.apply({ ...bootstrapOf(), members } as CommandBody);
  return member;
}

/** Marks an entry, applies reports of members about it, and returns its index. */
function marked(state: TestMember, ...reports: readonly (readonly [member: number, hashes: Uint8Array])[]): number {
  state.apply({ kind: 'mark-hashes' });
  const { index } = state;
  for (const [member, bytes] of reports) state.apply({ kind: 'report-hashes', index, member, hashes: bytes });
  return index;
}

const alarmsOf = (state: TestMember): string[] =>
  readIntegrity(state.tables).alarms.map(({ kind, member }) => (member === 0 ? kind : `${kind} ${member}`));

describe('the state hashes that members report after a marked entry', () => {
  const wrong = hashes(2);
  const cases = [
    // case members reports in their order alarms agreed
    [
      'all states are equal',
      3,
      [
        [1, right],
        [2, right],
        [3, right],
      ],
      [],
      true,
    ],
    [
      'a majority is equal and the others have not reported',
      3,
      [
        [1, right],
        [3, right],
      ],
      [],
      true,
    ],
    ['there are too few reports', 3, [[2, right]], [], false],
    [
      'one state differs from the majority',
      3,
      [
        [1, right],
        [2, wrong],
        [3, right],
      ],
      ['state-diverged 2'],
      true,
    ],
    [
      'one state differs and is reported last',
      3,
      [
        [1, right],
        [3, right],
        [2, wrong],
      ],
      ['state-diverged 2'],
      true,
    ],
    [
      'two states differ and the third member is offline',
      3,
      [
        [1, right],
        [2, wrong],
      ],
      ['state-disagreed'],
      false,
    ],
    [
      'all states differ',
      3,
      [
        [1, right],
        [2, wrong],
        [3, hashes(3)],
      ],
      ['state-disagreed'],
      false,
    ],
    [
      'the states form two equal groups',
      4,
      [
        [1, right],
        [2, wrong],
        [3, right],
        [4, wrong],
      ],
      ['state-disagreed'],
      false,
    ],
    [
      'two of five states differ',
      5,
      [
        [1, wrong],
        [2, right],
        [3, right],
        [4, hashes(3)],
        [5, right],
      ],
      ['state-diverged 1', 'state-diverged 4'],
      true,
    ],
    [
      'a state has a majority of the reports but not of the members',
      5,
      [
        [1, right],
        [2, right],
        [3, wrong],
      ],
      ['state-disagreed'],
      false,
    ],
    ['a single member agrees with itself', 1, [[1, right]], [], true],
    [
      'the report of a removed member is ignored',
      3,
      [
        [1, right],
        [7, right],
        [2, wrong],
      ],
      ['state-disagreed'],
      false,
    ],
    [
      'the second report of a member is ignored',
      3,
      [
        [1, right],
        [1, wrong],
        [2, right],
      ],
      [],
      true,
    ],
  ] as const;

  test.each(cases)('reported hashes raise the right alarms: %s', (_why, count, reports, alarms, agreed) => {
    const state = memberOf(count);
    const index = marked(state, ...reports);
    expect(alarmsOf(state)).toEqual(alarms);
    expect(readIntegrity(state.tables).agreedIndex).toBe(agreed ? index : 0);
  });

  test('members with the same log have equal hashes at a mark, and a changed row causes different ones', () => {
    const states = [memberOf(3), memberOf(3), memberOf(3)];
    const found = states.map((state, place) => {
      state.apply(writeOf([setOf('a', input('A', '1'))]));
      if (place === 2) state.apply(writeOf([setOf('a', input('A', '2'))]));
      else state.apply(writeOf([setOf('a', input('A', '3'))]));
      return state.entry([bytesOf({ kind: 'mark-hashes' })]).hashes;
    });
    expect(found[0]).toMatchObject({ index: states[0]!.index });
    expect(found[1]).toEqual(found[0]);
    expect(found[2]!.bytes).not.toEqual(found[0]!.bytes);
  });

  test('a report for an entry without a mark, or with an old one, changes nothing', () => {
    const state = memberOf(3);
    const first = marked(state);
    const report = (index: number) => state.apply({ kind: 'report-hashes', index, member: 1, hashes: right }).kind;
    expect(report(first + 1)).toBe('unchanged');
    for (let more = 0; more < 4; more++) marked(state);
    expect(report(first)).toBe('unchanged');
    expect(report(state.index)).toBe('unchanged');
    expect(readIntegrity(state.tables).marks).toHaveLength(4);
  });

  test('hashes that are too long are refused', () => {
    const state = memberOf(3);
    const index = marked(state);
    expect(state.apply({ kind: 'report-hashes', index, member: 1, hashes: new Uint8Array(257) })).toMatchObject({
      refusal: { code: 'invalid', field: 'hashes' },
    });
  });
});

describe('an alarm', () => {
  test('an alarm stays until it is cleared, and the next mark with the same fault raises it again', () => {
    const state = memberOf(3);
    const diverged = [
      [1, right],
      [2, hashes(2)],
      [3, right],
    ] as const;
    marked(state, ...diverged);
    marked(state, [1, right], [2, right], [3, right]);
    expect(alarmsOf(state)).toEqual(['state-diverged 2']);
    expect(state.apply({ kind: 'clear-alarm', alarm: 'state-diverged', member: 3 }).kind).toBe('unchanged');
    expect(state.apply({ kind: 'clear-alarm', alarm: 'state-diverged', member: 2 }).kind).toBe('applied');
    expect(alarmsOf(state)).toEqual([]);
    marked(state, ...diverged);
    expect(alarmsOf(state)).toEqual(['state-diverged 2']);
  });

  test('a member can raise an alarm about itself once, and only if it is a member', () => {
    const state = memberOf(3);
    const raise = (member: number) => state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member, index: 5 }).kind;
    expect([raise(3), raise(3), raise(4)]).toEqual(['applied', 'unchanged', 'unchanged']);
    expect(readIntegrity(state.tables).alarms).toEqual([
      { kind: 'state-rotten', member: 3, index: 5, raisedAtMs: state.stampMs - 20 },
    ]);
  });
});

describe('a member stops because of its own alarm while most other members have none', () => {
  const cases = [
    // case members with alarm stops
    ['one of three members has an alarm', 3, [2], true],
    ['two of three members have an alarm, which is a quorum', 3, [1, 2], false],
    ['two of five members have an alarm', 5, [2, 4], true],
    ['three of five members have an alarm, which is a quorum', 5, [1, 2, 4], false],
    ['one of two members has an alarm', 2, [2], false],
    ['the only member has an alarm', 1, [1], false],
    ['another member has an alarm', 3, [3], false],
  ] as const;

  test.each(cases)('an alarm stops its member unless a quorum has alarms: %s', (_why, count, accused, stops) => {
    const state = memberOf(count);
    for (const member of accused) state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member, index: 5 });
    const self = count === 1 ? 1 : 2;
    expect(alarmRequiringStop(state.tables, self) !== null).toBe(stops);
  });

  test('the alarm of a removed member does not affect the other members', () => {
    const state = memberOf(4);
    state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member: 4, index: 5 });
    state.apply({ kind: 'remove-member', memberId: 4 });
    state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member: 2, index: 6 });
    expect(alarmsOf(state)).toEqual(['state-rotten 4', 'state-rotten 2']);
    expect(alarmRequiringStop(state.tables, 2)).toMatchObject({ member: 2 });
  });

  test.each(['emergency-access', 'audit-deleted-early'] as const)('the alarm %s does not stop its member', (alarm) => {
    const state = memberOf(3);
    state.apply({ kind: 'raise-level', featureLevel: 3 });
    expect(state.apply({ kind: 'raise-alarm', alarm, member: 2, index: 5 }).kind).toBe('applied');
    expect(alarmRequiringStop(state.tables, 2)).toBeNull();
    expect(isInAgreement(state.tables, 2)).toBe(true);
  });

  test('no member stops if the correct state is unknown', () => {
    const state = memberOf(3);
    marked(state, [1, right], [2, hashes(2)]);
    expect([1, 2, 3].map((member) => alarmRequiringStop(state.tables, member))).toEqual([null, null, null]);
  });
});

describe('a member whose wrong state was replaced', () => {
  const wrong = hashes(2);

  test('a repaired member continues although the alarm about its old state is still active', () => {
    const state = memberOf(3);
    const index = marked(state, [1, right], [2, wrong], [3, right]);
    expect(alarmRequiringStop(state.tables, 2, index - 1)).toMatchObject({ kind: 'state-diverged', index });
    expect(alarmRequiringStop(state.tables, 2, index)).toBeNull();
    marked(state, [1, right], [2, right], [3, right]);
    expect(alarmRequiringStop(state.tables, 2, index)).toBeNull();
    expect(alarmsOf(state)).toEqual(['state-diverged 2']);
  });

  test('a repaired member stops if its new state is wrong, even without a second alarm', () => {
    const state = memberOf(3);
    const repaired = marked(state, [1, right], [2, wrong], [3, right]);
    const index = marked(state, [1, right], [2, wrong], [3, right]);
    expect(alarmsOf(state)).toEqual(['state-diverged 2']);
    expect(alarmRequiringStop(state.tables, 2, repaired)).toMatchObject({ kind: 'state-diverged', member: 2, index });
  });

  test('a repaired member stops because of a later alarm of another kind', () => {
    const state = memberOf(3);
    const repaired = marked(state, [1, right], [2, wrong], [3, right]);
    state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member: 2, index: repaired + 1 });
    expect(alarmRequiringStop(state.tables, 2, repaired)).toMatchObject({ kind: 'state-rotten' });
  });
});

describe('a member can provide its state to others', () => {
  test('a state is correct if it equals the majority at the newest comparable entry', () => {
    const state = memberOf(3);
    expect([1, 2, 3].map((member) => isInAgreement(state.tables, member))).toEqual([true, true, true]);
    marked(state, [1, right], [2, hashes(2)], [3, right]);
    expect([1, 2, 3].map((member) => isInAgreement(state.tables, member))).toEqual([true, false, true]);
    // The member was repaired.
    marked(state, [1, right], [2, right], [3, right]);
    expect(isInAgreement(state.tables, 2)).toBe(true);
  });

  test('the state of a member with an alarm and without a correct report is not used', () => {
    const state = memberOf(3);
    state.apply({ kind: 'raise-alarm', alarm: 'state-rotten', member: 2, index: 5 });
    expect([1, 2].map((member) => isInAgreement(state.tables, member))).toEqual([true, false]);
  });
});
