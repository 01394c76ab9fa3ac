import { encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { contentHash, type StoredVariable } from './content.ts';
import { planDelivery, type Target, type TargetKey } from './delivery.ts';
import { plain, secret } from './testing/stored.ts';

function having(name: string, value: string, managers: TargetKey['managers'] = 'own'): Target {
  return {
    name: 'web',
    owner: 'web',
    hash: 'old',
    salt: 'salt',
    immutable: false,
    keys: new Map([[name, { value: encodeUtf8(value), managers }]]),
  };
}

const one = plain('A', '1');
const mebibyte = 'ä'.repeat(2 ** 19);

test.each<[string, StoredVariable, Target, string]>([
  ['equal content needs no write', one, having('A', '1'), 'equal Delivered A'],
  ['a variable that only becomes a secret needs no write', secret('A', '1'), having('A', '1'), 'equal Delivered A'],
  ['a new value is written', one, having('A', '0'), 'write Delivered A'],
  ['a removed variable leaves the Secret', one, having('B', '1'), 'write Delivered A'],
  ['a removed hash returns', one, { ...having('A', '1'), hash: null }, 'write Delivered A'],
  ['the value of another writer stays', one, having('A', '0', 'others'), 'equal Foreign '],
  ['an equal value of another writer is shared', one, having('A', '1', 'others'), 'write Delivered A'],
  ['a shared key is left to the other writer when it differs', one, having('A', '0', 'shared'), 'write Foreign '],
  ['the Secret of another object is refused', one, { ...having('A', '1'), owner: 'api' }, 'TargetTaken'],
  ['an immutable Secret is refused', one, { ...having('A', '0'), immutable: true }, 'TargetRefused'],
  ['1 MiB fits into a Secret', secret('A', mebibyte), having('B', '1'), 'write Delivered A'],
  ['keys of others count for the size', secret('A', mebibyte), having('B', '1', 'others'), 'TooLarge'],
  ['a name of 254 characters is refused', plain('A'.repeat(254), ''), having('A', '1'), 'TooLarge'],
])('%s', (_why, variable, target, expected) => {
  const plan = planDelivery('web', [variable], target);
  expect(
    plan.kind === 'refused' ? plan.finding.reason : `${plan.kind} ${plan.finding.reason} ${[...plan.data.keys()].join()}`,
  ).toBe(expected);
});

test('the hash of the content depends on names, plain values and keyed hashes, but not on revisions or secret values', () => {
  const hashes = [one, plain('B', '1'), plain('A', '2'), secret('A', '1'), secret('A', '2')].map((each) =>
    contentHash([each], 'salt'),
  );
  expect(new Set(hashes).size).toBe(5);
  expect(contentHash([{ ...secret('A', '1', 9), value: 'other' }], 'salt')).toBe(hashes[3]);
});

function hashesOf(variable: StoredVariable): Set<unknown> {
  const plans = ['a', 'b', 'b'].map((salt) => planDelivery('web', [variable], { ...having('A', '0'), salt }));
  return new Set(plans.map((plan) => plan.kind === 'write' && plan.hash));
}

test('equal secrets have different hashes in different Secrets, and equal plain values have the same', () => {
  expect([hashesOf(secret('A', '1')).size, [...hashesOf(one)]]).toEqual([2, [contentHash([one], '')]]);
});
