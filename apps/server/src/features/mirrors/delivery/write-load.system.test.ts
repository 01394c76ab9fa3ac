import { expect, test } from '@jest/globals';

import { setProposal } from '../../../member/testing/test-members.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { WriteLoad } from './write-load.ts';

test('clients write while more proposals than those of mirrors are pending', () => {
  const member = FakeMember.alone();
  const load = new WriteLoad(member, () => 3);
  member.pendingProposals = 3;
  expect(load.hasWrites()).toBe(false);
  member.pendingProposals = 4;
  expect(load.hasWrites()).toBe(true);
});

test('a write counts once, although no proposal is pending', async () => {
  const member = FakeMember.alone();
  const load = new WriteLoad(member, () => 0);
  await member.propose(setProposal('a', 'V', '1'), performance.now() + 10_000);
  expect(load.hasWrites()).toBe(true);
  expect(load.hasWrites()).toBe(false);
});

test('a thread is busy if it worked for most of the time since the previous check', () => {
  let times = { active: 0, idle: 5000 };
  const load = new WriteLoad(
    FakeMember.alone(),
    () => 0,
    () => times,
  );
  times = { active: 80, idle: 5020 };
  expect(load.isBusy()).toBe(true);
  times = { active: 140, idle: 5060 };
  expect(load.isBusy()).toBe(false);
});
