import { ByteWriter } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { blocked, type Hold, outrankedBy, publicSummaryOf } from './holds.ts';
import { disabledByOthers, lostChangesHold } from './kept-holds.ts';
import { statusOf } from './outcome.ts';
import type { RestoreFacts } from './restore-facts.ts';
import { decodeStatus, type DeliveryStatus, deliveryStates, encodeStatus } from './status.ts';

const place = { mirror: 'default/m', environment: 'shop/prod' };
const lost = (newer: string[], removed: string[], sources: [string, string][] = []): Hold =>
  lostChangesHold(place, { newer, removed }, { sources: new Map(sources) } as unknown as RestoreFacts)!;

function heldStatus(hold: Hold): DeliveryStatus {
  const item = { found: null, valueBytes: 0, action: 'foreign', step: null } as const;
  const items = [
    { ...item, key: 'shop/A', variables: ['A'], hold },
    { ...item, key: 'shop/B', variables: ['B'], hold: null },
  ];
  return statusOf(items, []);
}

test.each([
  ['disabled', disabledByOthers(place)],
  ['newer', lost(['A'], [])],
  ['removed', lost([], ['A'])],
  ['derived', lost(['A'], [], [['A', 'shop/base']])],
  ['derived', lost([], ['A'], [['A', 'shop/base']])],
])('a stored status has the cause %s and the key of a kept object (%#)', (cause, hold) => {
  expect(decodeStatus(encodeStatus(heldStatus(hold)))).toMatchObject({
    cause,
    heldKey: 'shop/A',
    variables: [{ variable: 'A', cause }],
  });
});

test.each([
  ['deliver', 'Use another name'],
  ['withdraw', 'To remove its variables'],
] as const)('the summary for a reader names no protected environment: %s', (kind, step) => {
  const status = heldStatus({ ...blocked(''), ...outrankedBy('vault/prod', kind) });
  const summary = publicSummaryOf(decodeStatus(encodeStatus(status)).cause);
  expect(summary).toContain(step);
  expect(summary).not.toContain('vault/prod');
});

test('the words of a reason give a new status no cause', () => {
  const { cause: _cause, ...hold } = disabledByOthers(place);
  expect(decodeStatus(encodeStatus(heldStatus(hold))).cause).toBeUndefined();
});

const outranked =
  'the protected environment a has the same place at the target and needs more approvals, so the mirror changes nothing there for this one';

test.each([
  ['UNSYNCED', 'K: it was disabled at the target. Set a new value', { cause: 'disabled', heldKey: 'K' }],
  ['UNSYNCED', 'K: it is newer than the restored backup. To bring', { cause: 'newer', heldKey: 'K' }],
  ['UNSYNCED', 'a/K: another program changed it at the target: it failed', { heldKey: 'a/K' }],
  ['BLOCKED_BY_POLICY', `K: ${outranked}. Use another name`, { cause: 'outranked-delivery' }],
  ['BLOCKED_BY_POLICY', `K: ${outranked}. To remove its variables, ask`, { cause: 'outranked-withdrawal' }],
] as const)('a status of version 0.7.0 gets its fields from its words: %s %s', (state, reason, fields) => {
  const stored = new ByteWriter().u8(1).u8(deliveryStates.indexOf(state)).text(reason).u8(0).text('').varint(0).varint(0).take();
  const status = decodeStatus(stored);
  expect(status).toEqual({ state, reason, variables: [], others: { state: 'SYNCED', reason: '' }, ...fields });
});
