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

test('a deletion is reported as soon as a leader exists and the cluster has feature level 3', async () => {
  const audit = { deletedEarly: 1 };
  const earlier = FakeMember.alone({}, 2);
  const deletions = new EarlyDeletions(earlier, audit);
  await deletions.report();
  expect(alarmsOf(earlier)).toEqual([]);
  const raise = { kind: 'raise-level', featureLevel: 3 } as const;
  await earlier.propose(internalProposal(raise, { principal: 'root' }), performance.now() + 5_000);
  earlier.proposalsFailWith = 'no-leader';
  await deletions.report();
  earlier.proposalsFailWith = null;
  await deletions.report();
  expect(alarmsOf(earlier)).toEqual(raised);
});
