import { beforeEach, describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '@env-cli/support';
import { MemoryTables } from '@env-cli/keyspace';

import { MemberUnavailable, type ReadNeed } from '../member.ts';
import { PendingReads } from './pending-reads.ts';

const appliedKey = encodeUtf8('applied');

let nowMs: number;
let tables: MemoryTables;
let indexRequests: number[];
let turns: (() => void)[];
let later: { atMs: number; run: () => void }[];
let snapshots: number;
let pendingReads: PendingReads;

beforeEach(() => {
  nowMs = 1_000;
  tables = new MemoryTables();
  indexRequests = [];
  turns = [];
  later = [];
  snapshots = 0;
  const source = {
    snapshot: <T>(work: (inner: MemoryTables) => T): T => {
      snapshots++;
      return work(tables);
    },
  };
  pendingReads = new PendingReads(source, {
    appliedIndexOf: (inner) => inner.get('meta', appliedKey)?.[0] ?? 0,
    requestReadIndex: (id) => indexRequests.push(id),
    nextTurn: (run) => turns.push(run),
    after: (ms, run) => later.push({ atMs: nowMs + ms, run }),
    nowMs: () => nowMs,
    leaderWaitMs: 1_000,
  });
});

function apply(index: number): void {
  tables.put('meta', appliedKey, Uint8Array.of(index));
  pendingReads.applied();
}

function runTurns(): void {
  for (const run of turns.splice(0)) run();
}

function advance(ms: number): void {
  nowMs += ms;
  const due = later.filter((each) => each.atMs <= nowMs);
  later = later.filter((each) => each.atMs > nowMs);
  for (const each of due) each.run();
  pendingReads.sweep(nowMs);
  runTurns();
}

type Outcome = { readonly settled: boolean; readonly value?: unknown; readonly code?: unknown };

/** Starts a read. Returns a function that returns its current outcome. */
function read(
  freshness: ReadNeed['freshness'],
  options: { readonly index?: number; readonly work?: () => unknown } = {},
): () => Promise<Outcome> {
  const { index = 0, work = () => 'read' } = options;
  let outcome: Outcome = { settled: false };
  pendingReads.read({ freshness, appliedIndex: index, deadline: 0 }, nowMs + 5_000, work).then(
    (value) => (outcome = { settled: true, value }),
    (error: unknown) => (outcome = { settled: true, code: (error as { code?: unknown }).code ?? (error as Error).message }),
  );
  return async () => {
    runTurns();
    await new Promise((resolve) => setImmediate(resolve));
    return outcome;
  };
}

const fresh = { kind: 'fresh-within', maxLagMs: 100 } as const;

test('reads of one turn share a read index and a snapshot', async () => {
  const reads = [1, 2, 3].map(() => read({ kind: 'strong' }));
  runTurns();
  expect(indexRequests).toEqual([1]);
  pendingReads.ready(1, 0);
  expect(await Promise.all(reads.map((outcome) => outcome()))).toEqual([1, 2, 3].map(() => ({ settled: true, value: 'read' })));
  expect(snapshots).toBe(1);
});

test('a strong read waits for a read index that was requested after it, and for its application', async () => {
  const first = read({ kind: 'strong' });
  runTurns();
  const second = read({ kind: 'strong' });
  runTurns();
  pendingReads.ready(1, 5);
  apply(4);
  expect((await first()).settled).toBe(false);
  apply(5);
  expect((await first()).settled).toBe(true);
  expect((await second()).settled).toBe(false);
});

test('a read with a token waits for its index and fails at its deadline', async () => {
  const outcome = read({ kind: 'any' }, { index: 7 });
  expect((await outcome()).settled).toBe(false);
  advance(5_000);
  expect(await outcome()).toEqual({ settled: true, code: 'deadline-exceeded' });
  expect(pendingReads.size).toBe(0);
});

test('an error in the work of a read affects no other read', async () => {
  const broken = read(
    { kind: 'any' },
    {
      work: () => {
        throw new Error('no such thing');
      },
    },
  );
  const whole = read({ kind: 'any' });
  expect(await broken()).toEqual({ settled: true, code: 'no such thing' });
  expect((await whole()).settled).toBe(true);
});

describe('reads with a staleness limit', () => {
  test('a read with a staleness limit succeeds after a sufficiently new probe', async () => {
    apply(3);
    const outcome = read(fresh);
    expect((await outcome()).settled).toBe(false);
    pendingReads.ready(indexRequests[0]!, 3);
    expect((await outcome()).settled).toBe(true);
    advance(60);
    expect((await read(fresh)()).settled).toBe(true);
  });

  test('the staleness of a read counts from the start of the probe', async () => {
    const outcome = read(fresh);
    advance(20);
    nowMs += 99;
    pendingReads.ready(indexRequests[0]!, 0);
    expect(await outcome()).toEqual({ settled: true, code: 'too-stale' });
  });

  test('a read with a staleness limit waits for all entries that the leader had', async () => {
    apply(3);
    const outcome = read(fresh);
    pendingReads.ready(indexRequests[0]!, 9);
    expect((await outcome()).settled).toBe(false);
    apply(9);
    expect((await outcome()).settled).toBe(true);
  });

  test('the staleness of a read includes the duration of its work', async () => {
    const outcome = read(fresh, { work: () => (nowMs += 150) });
    pendingReads.ready(indexRequests[0]!, 0);
    expect(await outcome()).toEqual({ settled: true, code: 'too-stale' });
  });

  test('a read with a staleness limit is too stale without a leader', async () => {
    const outcome = read(fresh);
    runTurns();
    advance(1_001);
    expect(await outcome()).toEqual({ settled: true, code: 'too-stale' });
  });

  test('reads with a staleness limit share their probes, and the probes end without reads', async () => {
    const outcomes = [read(fresh), read(fresh), read(fresh)];
    pendingReads.ready(indexRequests[0]!, 0);
    for (const outcome of outcomes) expect((await outcome()).settled).toBe(true);
    expect(indexRequests).toHaveLength(1);
    for (let probe = 0; probe < 400; probe++) {
      advance(50);
      pendingReads.ready(indexRequests.at(-1)!, 0);
    }
    const ended = indexRequests.length;
    expect(ended).toBeLessThan(250);
    advance(1_000);
    expect(indexRequests).toHaveLength(ended);
  });
});

/** Starts a strong read, and confirms it. */
function waitingRead(): { readonly result: Promise<string>; readonly takeTurn: () => void } {
  const jobs: (() => void)[] = [];
  const busy = { mustWait: () => true, run: (_kind: string, job: () => void) => jobs.push(job) };
  const result = pendingReads.read(
    { freshness: { kind: 'strong' }, appliedIndex: 0, deadline: 0, turns: busy },
    nowMs + 5_000,
    () => 'in turn',
  );
  runTurns();
  pendingReads.ready(indexRequests[0]!, 0);
  runTurns();
  return { result, takeTurn: () => jobs.shift()!() };
}

test('a read that waits for a turn holds up no other read, and needs no second quorum', async () => {
  const { result, takeTurn } = waitingRead();
  expect([await read({ kind: 'any' })(), pendingReads.size]).toEqual([{ settled: true, value: 'read' }, 1]);
  takeTurn();
  expect([await result, indexRequests.length, pendingReads.size]).toEqual(['in turn', 1, 0]);
});

test('a read that waits for a turn does not touch the state of a member that has stopped', async () => {
  const { result, takeTurn } = waitingRead();
  const before = snapshots;
  pendingReads.rejectAll(new MemberUnavailable('stopping', 'stopped'));
  takeTurn();
  await expect(result).rejects.toThrow('stopped');
  expect([snapshots, pendingReads.size]).toEqual([before, 0]);
});
