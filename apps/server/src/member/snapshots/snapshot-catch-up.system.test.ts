import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { positionOf } from '@env-cli/environments';

import { readNeed, setProposal, testDeadline, TestMembers } from '../testing/test-members.ts';

let members: TestMembers;
// Slower ticks than in other tests, to prevent elections on a busy machine.
const changes = { logTailEntriesMax: 10, tickMs: 100 };

beforeAll(async () => {
  members = await TestMembers.create(3);
  await Promise.all([1, 2, 3].map((memberId) => members.start(memberId, changes)));
});

afterAll(() => members.close());

test('a member that needs entries from before the log receives a snapshot while writes continue', async () => {
  const { memberId } = (await members.follower()).identity;
  await members.stop(memberId);
  const leader = await members.leader();
  for (let write = 1; write <= 40; write++) await leader.propose(setProposal(`e/${write}`, 'V', String(write)), testDeadline());
  // The log is truncated after a checkpoint.
  await until(() => leader.view().firstLogIndex > 30);

  const back = await members.start(memberId, changes);
  let replaced = 0;
  back.onStateReplaced(() => replaced++);
  // Starts the count of environments, usually before the snapshot arrives.
  await back.metrics();
  const writing = leader.propose(setProposal('e/41', 'V', '41'), testDeadline());
  const strong = { ...readNeed('strong'), deadline: testDeadline(20_000) };
  await writing;
  expect(await back.read(strong, (tables) => positionOf(tables).revision)).toBe(41);
  expect(replaced).toBe(1);
  expect(members.logs.some((line) => line.startsWith(`${memberId} info: installing a snapshot of member`))).toBe(true);
  await until(() => back.view().firstLogIndex > 30);
  const sent = await Promise.all(members.running.map(async (member) => (await member.metrics())['snapshot_sent_bytes_total']!));
  const received = (await back.metrics())['snapshot_received_bytes_total'];
  expect(received).toBeGreaterThan(1_000);
  expect(sent).toContain(received);

  // The member accepts writes, and it restarts with the received state.
  expect((await back.propose(setProposal('e/42', 'V', '42'), testDeadline())).result).toMatchObject({
    kind: 'applied',
    revision: 42,
  });
  let environments: number | undefined;
  while (environments === undefined) ({ environments } = await back.metrics());
  expect(environments).toBe(42);
  await members.stop(memberId);
  const again = await members.start(memberId, changes);
  expect(await again.read(readNeed('strong'), (tables) => positionOf(tables).revision)).toBe(42);
});
