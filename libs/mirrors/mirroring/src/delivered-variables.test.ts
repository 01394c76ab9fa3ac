import { toRevision } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import { deliveredVariablesOf } from './delivered-variables.ts';
import type { Delivered, DeliveryRow, Failed } from './delivery-rows.ts';
import { type DeliveryState, type DeliveryStatus, encodeStatus, statusOfAll, synced } from './status.ts';

const none = new Uint8Array();
const variables = [
  { name: 'A', secret: true, changedRevision: 3 },
  { name: 'B', secret: false, changedRevision: 5 },
];

function delivered(revision: number, detail: Uint8Array = none): Delivered {
  return { revision: toRevision(revision), timeMs: 0, contentHash: none, remoteVersion: none, detail };
}

function failed(revision: number, status: DeliveryStatus): Failed {
  return { revision: toRevision(revision), timeMs: 0, status: status.state, detail: encodeStatus(status) };
}

function withA(state: DeliveryState): DeliveryStatus {
  return { ...synced, variables: [{ variable: 'A', state, reason: '' }] };
}

const outage = statusOfAll('TARGET_ERROR', '');
const onlySecrets = encodeStatus({ ...synced, choice: 'secret' });
const cases: readonly (readonly [string, DeliveryRow | null, readonly string[]])[] = [
  ['there is no report', null, []],
  ['the newest revision is delivered', { delivered: delivered(5), failed: null }, ['A', 'B']],
  ['B changed after the delivery', { delivered: delivered(4), failed: null }, ['A']],
  ['the policy skipped A', { delivered: delivered(5, encodeStatus(withA('BLOCKED_BY_POLICY'))), failed: null }, ['B']],
  ['the first delivery failed for all keys', { delivered: null, failed: failed(5, outage) }, []],
  ['the first delivery failed only for A', { delivered: null, failed: failed(5, withA('TARGET_ERROR')) }, ['B']],
  ['the deletion of A is reported', { delivered: null, failed: failed(5, withA('UNSYNCED')) }, ['A', 'B']],
  ['only secrets were chosen', { delivered: delivered(5, onlySecrets), failed: null }, ['A']],
  [
    'a narrower choice was delivered in part',
    { delivered: delivered(5), failed: failed(5, { ...outage, choice: 'plain' }) },
    ['B'],
  ],
  [
    'a wider choice failed only for A',
    { delivered: delivered(5, onlySecrets), failed: failed(5, withA('UNSYNCED')) },
    ['A', 'B'],
  ],
  ['an outage followed the delivery', { delivered: delivered(4), failed: failed(5, outage) }, ['A']],
];

test.each(cases)('the variables that the target must have: %s', (_why, row, expected) => {
  expect([...deliveredVariablesOf(row, variables)].toSorted()).toEqual(expected);
});
