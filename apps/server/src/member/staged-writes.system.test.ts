import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { positionOf } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';

import { internalProposal } from '../calls/requests/internal-proposal.ts';
import type { Member } from './member.ts';
import { readNeed, setProposal, testDeadline, TestMembers } from './testing/test-members.ts';

/** The last write of a series is not always staged, so each test uses several series. */
const seriesCount = 12;
const seriesMax = 100;
const writesInSeries = 32;
const largeValueBytes = 100 * 1024;

let members: TestMembers;
let member: Member;
let revision = 0;

beforeAll(async () => {
  members = await TestMembers.create(1);
  await members.startAll();
  member = await members.leader();
});

afterAll(() => members.close());

/** Writes without a read until the member stages its batches. */
async function writeSeries(between: () => Promise<void> = () => Promise.resolve()): Promise<void> {
  for (let count = 0; count < writesInSeries; count++) {
    const { result } = await member.propose(setProposal('a', 'V', String(++revision)), testDeadline());
    expect(result).toEqual({ kind: 'applied', revision });
    await between();
  }
}

/** Large values delay the commit, so that a read that does not wait for it is stale. */
async function writeLargeValues(): Promise<void> {
  const value = String(revision).padEnd(largeValueBytes, '.');
  const writes = ['b', 'c', 'd', 'e'].map((name) => member.propose(setProposal(name, 'V', value), testDeadline()));
  await Promise.all(writes);
  revision += writes.length;
}

function readVersion(): Promise<number> {
  return member.read(readNeed('any'), (tables) => readProgress(tables).accessVersion);
}

async function transactions(): Promise<number> {
  return (await member.metrics())['apply_transactions_total']!;
}

test('a read of any state contains the last write that the same member has acknowledged', async () => {
  for (let series = 0; series < seriesCount; series++) {
    await writeSeries();
    await writeLargeValues();
    expect(await member.read(readNeed('any'), (tables) => positionOf(tables).revision)).toBe(revision);
  }
});

test('a read that skips staged batches contains the entry that it names', async () => {
  for (let series = 0; series < seriesCount; series++) {
    await writeSeries();
    const value = String(revision++).padEnd(largeValueBytes, '.');
    const { appliedIndex } = await member.propose(setProposal('b', 'V', value), testDeadline());
    const need = { ...readNeed('any'), appliedIndex, skipsStaged: true };
    expect(await member.read(need, (tables) => positionOf(tables).revision)).toBe(revision);
  }
});

test('a strong read that skips staged batches contains each acknowledged write', async () => {
  for (let series = 0; series < seriesCount; series++) {
    await writeSeries();
    await writeLargeValues();
    expect(await member.read({ ...readNeed('strong'), skipsStaged: true }, (tables) => positionOf(tables).revision)).toBe(
      revision,
    );
  }
});

test('listeners learn the last revision of a series of writes, although no call reads the state', async () => {
  for (let series = 0; series < seriesCount; series++) {
    const last = revision + writesInSeries;
    const reported = Promise.withResolvers<number>();
    const end = member.onApplied((newest) => {
      if (newest >= last) reported.resolve(newest);
    });
    await writeSeries();
    expect(await reported.promise).toBe(revision);
    end();
  }
});

test.each([
  ['writes that follow each other share transactions', () => Promise.resolve()],
  [
    'reads that skip staged batches do not end the transaction of writes',
    () => member.read({ ...readNeed('any'), skipsStaged: true }, () => undefined),
  ],
])('%s', async (_rule, between) => {
  // On a busy machine, the writes of a series can be too far apart.
  let count = Infinity;
  for (let series = 0; series < seriesMax && count >= writesInSeries; series++) {
    const before = await transactions();
    await writeSeries(between);
    count = (await transactions()) - before;
  }
  expect(count).toBeLessThan(writesInSeries);
});

test('a listener for changes of the access rules reads the new rules', async () => {
  for (let series = 0; series < seriesCount; series++) {
    const before = await readVersion();
    await writeSeries();
    const seen = Promise.withResolvers<number>();
    const end = member.onAccessChanged(() => seen.resolve(readVersion()));
    const edits = [{ kind: 'set-mode', mode: series % 2 === 0 ? 'dry-run' : 'off' }] as const;
    const change = internalProposal({ kind: 'change-access', version: null, edits }, { principal: 'root' });
    const [, { result }] = await Promise.all([writeLargeValues(), member.propose(change, testDeadline())]);
    expect(result.kind).toBe('applied');
    expect(await seen.promise).toBeGreaterThan(before);
    end();
    revision = await member.read(readNeed('any'), (tables) => positionOf(tables).revision);
  }
});
