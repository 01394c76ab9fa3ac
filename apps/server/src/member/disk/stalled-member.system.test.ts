import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import type { Member, MemberUnavailable, ReadNeed } from '../member.ts';
import { readNeed, setProposal, testDeadline, TestMembers } from '../testing/test-members.ts';

let members: TestMembers;
let member: Member;

beforeAll(async () => {
  members = await TestMembers.create(1);
  await members.startAll();
  member = await members.leader();
});
afterEach(() => member.disk.resume());
afterAll(() => members.close());

const write = () => member.propose(setProposal('a', 'V', '1'), testDeadline());
const read = (need: ReadNeed) => member.read(need, () => undefined);

function outcomesOf(calls: readonly Promise<unknown>[]): Promise<string[]> {
  return Promise.all(
    calls.map((call) =>
      call.then(
        () => 'done',
        (error: MemberUnavailable) => error.code,
      ),
    ),
  );
}

test('a stall never reports a proposed write, or the read of its result, as not executed', async () => {
  const { appliedIndex } = await write();
  const outcomes = outcomesOf([write(), read({ ...readNeed('any'), appliedIndex }), read(readNeed('strong'))]);
  member.disk.stall();
  expect(await outcomes).toEqual(['outcome-unknown', 'outcome-unknown', 'no-leader']);
});

test('a stalled leader refuses calls that need a newer state, and does not send clients to itself', async () => {
  member.disk.stall();
  const calls = [write(), read(readNeed('strong')), read({ ...readNeed('any'), appliedIndex: 1_000 })];
  expect(await outcomesOf(calls)).toEqual(['no-leader', 'no-leader', 'no-leader']);
  expect(member.view().leaderApiAddress).toBeNull();
});
