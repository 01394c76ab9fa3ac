import { describe, expect, test } from '@jest/globals';

import type { Fingerprint } from './session-results.ts';
import { MemoryTables } from './memory-tables.ts';
import { beginOn } from './testing/edits.ts';
import type { Revision } from './revision.ts';
import type { Sessions } from './sessions.ts';

const limits = { sessionsMax: 3, sessionResultsMax: 4, sessionTtlMs: 1000 };
/** A session of the first format, which is not counted and records no fingerprints. */
const first = { principalSessionsMax: null, fingerprintKind: 0 };
const none = { kind: 0, value: 0 };
const print = (value: number, kind = 1): Fingerprint => ({ kind, value });
const id = (number: number): Uint8Array => new Uint8Array(16).fill(number);
const use = (sessions: Sessions, sequence: number, firstIncomplete = 1, principal = 'alice') =>
  sessions.use({ session: id(1), sequence, firstIncomplete }, principal, limits, none);

function opened() {
  const transaction = beginOn(new MemoryTables());
  transaction.sessions.open(id(1), 'alice', limits, first);
  return transaction;
}

/** Executes a command of the session and records its result. */
function execute(sessions: Sessions, sequence: number, firstIncomplete = 1): void {
  const verdict = use(sessions, sequence, firstIncomplete);
  if (verdict.kind !== 'fresh') throw new Error(`sequence ${sequence} is ${verdict.kind}`);
  verdict.record({ code: 0, revision: (sequence * 10) as Revision });
}

describe('a session executes each command once', () => {
  test('a repeated sequence number returns the recorded result, in any order', () => {
    const { sessions } = opened();
    for (const sequence of [3, 1, 2]) execute(sessions, sequence);
    expect(use(sessions, 1)).toEqual({ kind: 'replay', result: { code: 0, revision: 10 } });
    expect(use(sessions, 3)).toEqual({ kind: 'replay', result: { code: 0, revision: 30 } });
  });

  test('a sequence number below the first incomplete one is refused, because its result was dropped', () => {
    const { sessions } = opened();
    execute(sessions, 1);
    execute(sessions, 5, 4);
    expect(use(sessions, 1)).toEqual({ kind: 'forgotten', firstIncomplete: 4 });
    // A delayed message with a lower `firstIncomplete` has no effect.
    expect(use(sessions, 3, 2)).toEqual({ kind: 'forgotten', firstIncomplete: 4 });
    expect(use(sessions, 4, 2).kind).toBe('fresh');
  });

  test('a session with the maximum number of results accepts no command until the client acknowledges some', () => {
    const { sessions } = opened();
    for (const sequence of [1, 2, 3, 4]) execute(sessions, sequence);
    expect(use(sessions, 5)).toEqual({ kind: 'full' });
    expect(use(sessions, 5, 3).kind).toBe('fresh');
  });

  test.each([
    ['unknown', id(9), 'alice'],
    ['owned by another principal', id(1), 'mallory'],
  ])('a command in a session that is %s is refused', (_why, session, principal) => {
    const { sessions } = opened();
    expect(sessions.use({ session, sequence: 1, firstIncomplete: 1 }, principal, limits, none)).toEqual({ kind: 'unknown' });
  });
});

describe('a sequence number was used for another command', () => {
  const begun = (fingerprintKind: number) => {
    const { sessions } = beginOn(new MemoryTables());
    sessions.open(id(1), 'alice', limits, { principalSessionsMax: null, fingerprintKind });
    const useSession = (sequence: number, fingerprint: Fingerprint, firstIncomplete = 1) =>
      sessions.use({ session: id(1), sequence, firstIncomplete }, 'alice', limits, fingerprint);
    const verdict = useSession(2, print(7));
    if (verdict.kind === 'fresh') verdict.record({ code: 0, revision: 20 as Revision });
    return useSession;
  };

  test('a sequence number of another command is refused, and all recorded results stay', () => {
    const useSession = begun(1);
    expect(useSession(2, print(8), 2)).toEqual({ kind: 'reused' });
    expect(useSession(1, print(9)).kind).toBe('fresh');
    expect(useSession(2, print(7))).toEqual({ kind: 'replay', result: { code: 0, revision: 20 } });
  });

  test.each([
    ['the session keeps no fingerprints', 0, print(8)],
    ['the command has none', 1, print(0)],
    ['the fingerprint is of another kind than those of the session', 1, print(8, 2)],
  ])('a repeated sequence number counts as a retry if %s', (_why, kind, fingerprint) => {
    expect(begun(kind)(2, fingerprint).kind).toBe('replay');
  });
});

describe('the end of a session', () => {
  test('a closed session is unknown', () => {
    const { sessions } = opened();
    expect(sessions.close(id(1), 'mallory', limits)).toBe(false);
    expect(sessions.close(id(1), 'alice', limits)).toBe(true);
    expect(use(sessions, 1).kind).toBe('unknown');
  });

  test('an unused session expires, even before the search for expired ones', () => {
    const { sessions, progress } = opened();
    progress.clusterTimeMs = 1000;
    expect(use(sessions, 1).kind).toBe('fresh');
    progress.clusterTimeMs = 2001;
    expect(use(sessions, 2).kind).toBe('unknown');
    expect(progress.sessionCount).toBe(0);
  });

  test('a session that is kept alive does not expire', () => {
    const { sessions, progress } = opened();
    progress.clusterTimeMs = 900;
    expect(sessions.keepAlive(id(1), 'alice', limits)).toBe(true);
    progress.clusterTimeMs = 1800;
    expect(use(sessions, 1).kind).toBe('fresh');
  });

  test('the search for expired sessions checks a few at a time, and finds all of them', () => {
    const tables = new MemoryTables();
    const transaction = beginOn(tables);
    const { sessions, progress } = transaction;
    const many = { ...limits, sessionsMax: 100 };
    for (let i = 0; i < 50; i++) sessions.open(id(i), 'alice', many, first);
    progress.clusterTimeMs = 5000;
    sessions.keepAlive(id(7), 'alice', many);
    sessions.open(id(60), 'alice', many, first);
    let sweeps = 0;
    for (; tables.size('sessions') > 1; sweeps++) {
      expect(sessions.sweep(16, many)).toBeLessThanOrEqual(16);
      progress.clusterTimeMs += 100;
    }
    expect(sweeps).toBeGreaterThan(5);
    expect(tables.get('sessions', id(60))).toBeDefined();
    expect(progress.sessionCount).toBe(1);
  });
});

test('opening a session twice has no effect, and too many sessions are refused', () => {
  const { sessions } = opened();
  expect(sessions.open(id(1), 'alice', limits, first)).toBe('open');
  expect(sessions.open(id(1), 'mallory', limits, first)).toBe('taken');
  sessions.open(id(2), 'alice', limits, first);
  sessions.open(id(3), 'alice', limits, first);
  expect(sessions.open(id(4), 'alice', limits, first)).toBe('too-many');
});
