import { expect, test } from '@jest/globals';
import { readProgress } from '@env-cli/keyspace';
import { Environments } from '@env-cli/wire';

import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { TestClient, TestServer } from '../../../testing/test-server.ts';
import { HistoryRetention } from './history-retention.ts';

const keepMs = 100_000;
const yearMs = 365 * 86_400_000;

/** A leader with three changes, one second apart. */
async function leaderWithHistory(): Promise<FakeMember> {
  const leader = FakeMember.alone();
  const serving = await TestServer.of(leader);
  const client = new TestClient(serving.address);
  for (const A of ['1', '2', '3']) await client.call(Environments, 'write', { operations: [setOperation('a', { A })] });
  client.close();
  await serving.close();
  return leader;
}

/** Starts the retention at the time of the last change. `errorMs` is the error of the wall clock. */
async function retain(member: FakeMember, errorMs = 0) {
  const startMs = readProgress(member.tables).peopleTimeMs;
  const clock = { passedMs: 0, errorMs };
  const warnings: unknown[] = [];
  let check: (() => Promise<void>) | null = null;
  await HistoryRetention.start(member, {
    keepMs,
    log: { info: () => undefined, warn: (fields: unknown) => void warnings.push(fields) },
    wallMs: () => startMs + clock.passedMs + clock.errorMs,
    monotonicMs: () => clock.passedMs,
    every: (_milliseconds, run) => {
      check = run;
      return () => (check = null);
    },
  });
  const floorAt = async (passedMs: number): Promise<number> => {
    clock.passedMs = passedMs;
    await check?.();
    return readProgress(member.tables).floor;
  };
  return { clock, warnings, floorAt };
}

test('the leader compacts each change when it reaches the age, and otherwise proposes nothing', async () => {
  const leader = await leaderWithHistory();
  const { floorAt } = await retain(leader);
  expect(await floorAt(keepMs - 2001)).toBe(0);
  expect(await floorAt(keepMs - 1000)).toBe(2);
  expect(await floorAt(keepMs)).toBe(3);
  const { lastLogIndex } = leader.view();
  await floorAt(2 * keepMs);
  expect(leader.view().lastLogIndex).toBe(lastLogIndex);
});

test('a follower does not compact by age', async () => {
  const { floorAt } = await retain((await leaderWithHistory()).follower(2));
  expect(await floorAt(2 * keepMs)).toBe(0);
});

test('the next check retries a failed compaction by age', async () => {
  const leader = await leaderWithHistory();
  const { floorAt } = await retain(leader);
  leader.proposalsFailWith = 'no-leader';
  expect(await floorAt(keepMs)).toBe(0);
  leader.proposalsFailWith = null;
  expect(await floorAt(keepMs)).toBe(3);
});

test.each([
  ['before', yearMs],
  ['after', 0],
])(
  'a clock that jumps a year ahead %s the start shortens the retention by at most a tenth, with one warning',
  async (_when, errorMs) => {
    const { clock, warnings, floorAt } = await retain(await leaderWithHistory(), errorMs);
    clock.errorMs = yearMs;
    expect(await floorAt(0.9 * keepMs - 2000)).toBe(0);
    expect(await floorAt(keepMs)).toBe(3);
    expect(warnings).toHaveLength(1);
  },
);

test('a clock that jumps back delays the compaction only until it is corrected', async () => {
  const { clock, floorAt } = await retain(await leaderWithHistory());
  clock.errorMs = -yearMs;
  expect(await floorAt(1000)).toBe(0);
  clock.errorMs = 0;
  expect(await floorAt(keepMs)).toBe(3);
});
