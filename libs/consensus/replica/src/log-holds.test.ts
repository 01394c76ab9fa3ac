import { expect, test } from '@jest/globals';
import type { FollowerStatus, Index, MemberId, Term } from '@env-cli/raft';

import { LogHolds } from './log-holds.ts';

const [to, term] = [2 as MemberId, 5 as Term];

/** The status of a leader whose log ends at `lastIndex` and whose follower has `matchIndex`. */
function leading(lastIndex: number, matchIndex: number, changes: { readonly role?: 'follower'; readonly term?: Term } = {}) {
  const followers = [{ id: to, matchIndex } as FollowerStatus];
  return { role: 'leader' as const, term, lastIndex: lastIndex as Index, followers, ...changes };
}

function holding(): LogHolds {
  const holds = new LogHolds();
  holds.begun(to, term, 100 as Index);
  return holds;
}

test('the log after a snapshot is kept while the snapshot is in transit, even if the leader changes', () => {
  const holds = holding();
  expect(holds.releasableIndex(90, leading(500, 0), 0)).toBe(90);
  expect(holds.releasableIndex(400, leading(500, 0), 0)).toBe(100);
  expect(holds.releasableIndex(400, leading(500, 0, { role: 'follower' }), 1e9)).toBe(100);
});

test('the log is kept for the receiver of a snapshot until it needs no more entries than other followers', () => {
  const holds = holding();
  holds.arrived(to, term, 0);
  // The follower has the snapshot, but its acknowledgement has not arrived.
  expect(holds.releasableIndex(400, leading(500, 0), 0)).toBe(100);
  expect(holds.releasableIndex(450, leading(550, 300), 1)).toBe(300);
  expect(holds.releasableIndex(460, leading(560, 460), 2)).toBe(460);
  expect(holds.releasableIndex(900, leading(1_000, 460), 3)).toBe(900);
});

test('the log is kept while the receiver catches up, and for one more minute', () => {
  const holds = holding();
  holds.arrived(to, term, 0);
  expect(holds.releasableIndex(400, leading(500, 100), 0)).toBe(100);
  expect(holds.releasableIndex(450, leading(550, 151), 59_999)).toBe(151);
  // The follower makes progress, but no faster than the log grows.
  expect(holds.releasableIndex(550, leading(650, 251), 119_999)).toBe(251);
  expect(holds.releasableIndex(551, leading(651, 252), 120_000)).toBe(551);
});

test.each([
  ['this member lost leadership', leading(500, 0, { role: 'follower' })],
  ['this member leads in a new term', leading(500, 0, { term: 7 as Term })],
  ['the receiver was removed', { ...leading(500, 0), followers: [] }],
])('the log after an installed snapshot is released when %s', (_why, status) => {
  const holds = holding();
  holds.arrived(to, term, 0);
  expect(holds.releasableIndex(400, status, 0)).toBe(400);
});

test('the log is released after a failed transfer, and transfers of another term have no effect', () => {
  const holds = holding();
  holds.failed(to, 4 as Term);
  holds.arrived(to, 4 as Term, 0);
  expect(holds.releasableIndex(400, leading(500, 300), 0)).toBe(100);
  holds.failed(to, term);
  expect(holds.releasableIndex(400, leading(500, 300), 0)).toBe(400);
});
