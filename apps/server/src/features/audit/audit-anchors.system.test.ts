import { readAuditAnchors } from '@env-cli/environments';
import { hexOf } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { AuditAnchors } from './audit-anchors.ts';

test('a member anchors new records, and proposes nothing without new records', async () => {
  const member = FakeMember.alone();
  const audit = { end: { sequence: 0, hash: '' } };
  let nowMs = 0;
  const anchors = new AuditAnchors(member, audit, () => nowMs);
  const ageSeconds = async () => (await anchors.figures())['audit_unanchored_seconds'];
  await anchors.anchor();
  expect(readAuditAnchors(member.tables, 1)).toEqual([]);
  audit.end = { sequence: 5, hash: 'ab'.repeat(32) };
  nowMs = 60_000;
  expect(await ageSeconds()).toBe(60);
  await anchors.anchor();
  expect(await ageSeconds()).toBe(0);
  expect(readAuditAnchors(member.tables, 1).map(({ sequence, hash }) => [sequence, hexOf(hash)])).toEqual([[5, 'ab'.repeat(32)]]);
  const { appliedIndex } = member.view();
  await anchors.anchor();
  expect(member.view().appliedIndex).toBe(appliedIndex);
});
