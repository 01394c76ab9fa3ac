import { describe, expect, test } from '@jest/globals';
import { sessionShareLevel } from '@env-cli/keyspace';

import { encodeEntryData } from '../commands/entry-data.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { unauthenticatedPrincipal } from './session-commands.ts';
import { bytesOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import type { CommandResult } from '../results/command-result.ts';

/** With these limits, each client can open two sessions. */
const limits: Partial<Limits> = { sessionsMax: 20, sessionTtlMs: 1_000 };
const id = (number: number): Uint8Array => new Uint8Array(16).fill(number);

const open = (member: TestMember, number: number, principal: string): CommandResult =>
  member.apply({ kind: 'open-session', session: id(number) }, { principal });
const close = (member: TestMember, number: number, principal: string): CommandResult =>
  member.apply({ kind: 'close-session', session: id(number) }, { principal });

function raised(): TestMember {
  const member = TestMember.bootstrapped(limits);
  member.apply({ kind: 'raise-level', featureLevel: sessionShareLevel });
  return member;
}

const refusal = { kind: 'refused', refusal: { code: 'too-many-client-sessions', client: 'principal alice', max: 2 } };

describe('a principal can have a tenth of all sessions', () => {
  test('a principal at its limit does not prevent others from opening sessions', () => {
    const member = raised();
    expect([1, 2].map((number) => open(member, number, 'alice').kind)).toEqual(['applied', 'applied']);
    expect(open(member, 3, 'alice')).toEqual(refusal);
    // This is a retry, not a second session.
    expect(open(member, 2, 'alice').kind).toBe('unchanged');
    expect(open(member, 3, 'bob').kind).toBe('applied');
  });

  test('a principal can open sessions again after some were closed or have expired', () => {
    const member = raised();
    for (const number of [1, 2]) open(member, number, 'alice');
    close(member, 1, 'alice');
    expect(open(member, 3, 'alice').kind).toBe('applied');
    expect(open(member, 4, 'alice')).toEqual(refusal);
    member.entry([], 2_000);
    expect([5, 6].map((number) => open(member, number, 'alice').kind)).toEqual(['applied', 'applied']);
    expect(open(member, 7, 'alice')).toEqual(refusal);
  });

  test('the sessions of a principal are counted in the state, so a restart or a snapshot does not change the count', () => {
    const member = raised();
    for (const number of [1, 2]) open(member, number, 'alice');
    const other = member.restarted();
    expect(open(other, 3, 'alice')).toEqual(refusal);
    close(other, 1, 'alice');
    expect(open(other, 3, 'alice').kind).toBe('applied');
  });

  test('the counter of a principal without sessions is deleted', () => {
    const member = raised();
    open(member, 1, 'alice');
    expect(member.tables.size('sessions')).toBe(2);
    close(member, 1, 'alice');
    expect(member.tables.size('sessions')).toBe(0);
  });

  test('the count of sessions does not depend on where transactions begin and end', () => {
    const entries = Array.from({ length: 60 }, (_, at) => {
      const principal = ['alice', 'bob'][at % 2]!;
      const kind = at % 5 === 4 ? 'close-session' : 'open-session';
      return [bytesOf({ kind, session: id((at * 7) % 11) }, { principal })];
    });
    const apart = raised();
    for (const commands of entries) apart.entry(commands, 90);
    const together = raised();
    together.transact(
      entries.map((commands, at) => ({
        kind: 'command',
        data: encodeEntryData({ stampMs: together.stampMs + 90 * (at + 1), deltaMs: 90, commands }),
      })),
    );
    expect(together.tables).toEqual(apart.tables);
  });
});

describe('sessions that do not count', () => {
  test.each([
    ['the feature level is lower than 3', (): TestMember => TestMember.bootstrapped(limits), 'alice'],
    ['the clients have no certificate and therefore share a principal', raised, unauthenticatedPrincipal],
  ])('the sessions are not limited for each principal: %s', (_why, start, principal) => {
    const member = start();
    const results = Array.from({ length: 21 }, (_, number) => open(member, number, principal));
    expect(results.slice(0, 20).every(({ kind }) => kind === 'applied')).toBe(true);
    expect(results.at(20)).toEqual({ kind: 'refused', refusal: { code: 'too-many-sessions', max: 20 } });
  });

  test('sessions from before feature level 3 do not change the count when they end', () => {
    const member = TestMember.bootstrapped(limits);
    for (const number of [1, 2, 3]) open(member, number, 'alice');
    member.apply({ kind: 'raise-level', featureLevel: sessionShareLevel });
    expect([4, 5].map((number) => open(member, number, 'alice').kind)).toEqual(['applied', 'applied']);
    close(member, 1, 'alice');
    expect(open(member, 6, 'alice')).toEqual(refusal);
  });
});

test('a session survives a wall clock that jumps a year ahead, and expires when its time has really passed', () => {
  const member = raised();
  open(member, 1, 'alice');
  member.stampMs += 365 * 86_400_000;
  member.entry([], 500);
  expect(open(member, 1, 'alice').kind).toBe('unchanged');
  member.entry([], 2_000);
  expect(open(member, 1, 'alice').kind).toBe('applied');
});
