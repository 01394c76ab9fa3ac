import { hexOf } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { TestMember } from '../testing/test-member.ts';
import { readAuditAnchors } from './audit-anchors.ts';

const hash = new Uint8Array(32).fill(7);
const member = (): TestMember => {
  const made = TestMember.bootstrapped();
  made.apply({ kind: 'raise-level', featureLevel: 3 });
  return made;
};

test('the anchors of a member are kept apart from those of others', () => {
  const state = member();
  state.apply({ kind: 'anchor-audit', memberId: 1, sequence: 7, hash }, { level: 3 });
  state.apply({ kind: 'anchor-audit', memberId: 2, sequence: 300, hash }, { level: 3 });
  expect(readAuditAnchors(state.tables, 1)).toMatchObject([{ memberId: 1, sequence: 7, hash }]);
  expect(readAuditAnchors(state.tables, 2)).toMatchObject([{ memberId: 2, sequence: 300, hash }]);
  expect(readAuditAnchors(state.tables, 3)).toEqual([]);
});

test('the last anchor of an hour replaces the others, and the rows have a fixed format', () => {
  const state = member();
  for (const sequence of [7, 8, 9]) state.apply({ kind: 'anchor-audit', memberId: 1, sequence, hash }, { level: 3 });
  const [anchor, ...others] = readAuditAnchors(state.tables, 1);
  expect([anchor?.sequence, others]).toEqual([9, []]);
  const rows = state.tables.range('access', { limit: 10 });
  expect(rows.map(({ key, value }) => [hexOf(key).slice(0, 10), hexOf(value).slice(0, 4), key.length])).toEqual([
    ['6100000001', '0109', 7],
  ]);
});

test('a hash of another length is refused, and so is an anchor below feature level 3', () => {
  const state = member();
  const body = { kind: 'anchor-audit', memberId: 1, sequence: 7, hash } as const;
  expect(state.apply({ ...body, hash: hash.subarray(1) }, { level: 3 })).toMatchObject({ refusal: { code: 'invalid' } });
  expect(TestMember.bootstrapped().apply(body, { level: 3 })).toMatchObject({ refusal: { code: 'level-too-low' } });
});
