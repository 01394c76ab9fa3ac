import { readIntegrity } from '@env-cli/environments';
import { expect, test } from '@jest/globals';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { EarlyDeletions } from './early-deletions.ts';

const alarmsOf = ({ tables }: FakeMember) => readIntegrity(tables).alarms.map(({ kind, member }) => [kind, member]);
const raised = [['audit-deleted-early', 1]];

test('a member raises one alarm for all audit files that it deleted early, and again after the alarm was cleared', async () => {
  const member = FakeMember.alone();
  const audit = { deletedEarly: 0 };
  const deletions = new EarlyDeletions(member, audit);
  await deletions.report();
  expect(alarmsOf(member)).toEqual([]);
  audit.deletedEarly = 1;
  await deletions.report();
  expect(alarmsOf(member)).toEqual(raised);
  const { appliedIndex } = member.view();
  audit.deletedEarly = 3;
  await deletions.report();
  expect(member.view().appliedIndex).toBe(appliedIndex);

  const clear = { kind: 'clear-alarm', alarm: 'audit-deleted-early', member: 1 } as const;
  await member.propose(internalProposal(clear, { principal: 'root' }), performance.now() + 5_000);
  await deletions.report();
  expect(alarmsOf(member)).toEqual([]);
  audit.deletedEarly = 4;
  await deletions.report();
  expect(alarmsOf(member)).toEqual(raised);
});

test('a deletion is reported as soon as a leader exists', async () => {
  const audit = { deletedEarly: 1 };
  const member = FakeMember.alone();
  const deletions = new EarlyDeletions(member, audit);
  member.proposalsFailWith = 'no-leader';
  await deletions.report();
  member.proposalsFailWith = null;
  await deletions.report();
  expect(alarmsOf(member)).toEqual(raised);
});
