import { describe, expect, test } from '@jest/globals';

import type { ClientWrite } from './clients.ts';
import { checkAlarms, checkEqual, checkRoster, checkWrites } from './end-checks.ts';
import { ruleBrokenBy } from './testing/rule-broken.ts';
import { TestState, written } from './testing/test-state.ts';

const three = [{ id: 1 }, { id: 2 }, { id: 3 }];

const writeOf = (value: string, revision: number | null): ClientWrite => ({
  session: 's',
  sequence: 1,
  environments: ['e0'],
  floorRevision: 0,
  value,
  revision,
});

/** A state with reported hashes of one entry. Each hash consists of one byte. */
function reported(...bytes: readonly number[]): TestState {
  const state = new TestState(3);
  state.apply({ kind: 'mark-hashes' });
  const { index } = state;
  for (const [at, byte] of bytes.entries())
    state.apply({ kind: 'report-hashes', index, member: at + 1, hashes: new Uint8Array(56).fill(byte) });
  return state;
}

const equal = (...states: readonly TestState[]): void => checkEqual(states.map(({ tables }, at) => ({ id: at + 1, tables })));

describe('each rule for the end of a run detects a wrong state', () => {
  const cases: readonly (readonly [rule: string, why: string, right: () => void, wrong: () => void])[] = [
    [
      'all members store the same state',
      'a row differs',
      () => equal(written('x'), written('x')),
      () => equal(written('x'), written('y')),
    ],
    [
      'all members store the same state',
      'a row is missing',
      () => equal(written(), written()),
      () => equal(written('x'), written()),
    ],
    [
      'equal members raise no alarm',
      'one of three members reports a different hash',
      () => void checkAlarms(reported(1, 1, 1).tables),
      () => void checkAlarms(reported(1, 2, 1).tables),
    ],
    [
      'the state lists exactly the current members',
      'the state contains an unknown member',
      () => checkRoster(new TestState(3).tables, three, 3),
      () => checkRoster(new TestState(4).tables, three, 4),
    ],
    [
      'the state lists exactly the current members',
      'the last id of the state is too low',
      () => checkRoster(new TestState(3).tables, three, 3),
      () => checkRoster(new TestState(3).tables, three, 4),
    ],
    [
      'a session applies each write once',
      'the change log contains a write twice',
      () => checkWrites(written('x', 'y').tables, []),
      () => checkWrites(written('x', 'y', 'x').tables, []),
    ],
    [
      'an acknowledged write is not lost',
      'the change log lacks a write',
      () => checkWrites(written('x').tables, [writeOf('y', null)]),
      () => checkWrites(written('x').tables, [writeOf('y', 1)]),
    ],
    [
      'an acknowledged write is not lost',
      'the change log contains a write at another revision',
      () => checkWrites(written('x').tables, [writeOf('x', 1)]),
      () => checkWrites(written('x').tables, [writeOf('x', 2)]),
    ],
  ];
  test.each(cases)('%s: %s', (rule, _why, right, wrong) => {
    expect(ruleBrokenBy(right)).toBeNull();
    expect(ruleBrokenBy(wrong)).toBe(rule);
  });
});
