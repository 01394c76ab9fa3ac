import { expect, test } from '@jest/globals';

import { type CostInput, type InventoryObject, unlistedObjectOf } from './inventory.ts';
import { monthlyCostOf, priceList } from './monthly-cost.ts';
import { type PricedTarget, pricedTargetOf } from './priced-target.ts';

/** An interval with 1,000 scans in a month. */
const scanIntervalMs = 2_629_800;

/** Objects of one environment. */
function inputOf(target: PricedTarget, count: number, first: Partial<InventoryObject> = {}): CostInput {
  const object = unlistedObjectOf(target, { key: '', environment: 'shop', variables: [], bytes: 1 });
  return {
    target,
    scanIntervalMs,
    objects: Array.from({ length: count }, (_, at) => (at === 0 ? { ...object, ...first } : object)),
  };
}

const ssm = { provider: 'aws-ssm' };
const google = { provider: 'gcp-secret-manager', keepVersions: 10 };

test.each<[string, CostInput, number]>([
  ['standard parameters and their calls are free', inputOf(ssm, 300), 0],
  ['KMS charges for each parameter once, and twice for a change', { ...inputOf(ssm, 3_000), deliveredChanges: 500 }, 0.012],
  ['one advanced parameter makes only its own reads charged ones', inputOf(ssm, 300, { isAdvanced: true }), 0.05 + 0.005],
  ['a scan does not read an advanced parameter that was left', inputOf(ssm, 300, { isAdvanced: true, owner: 'left' }), 0.05],
  ['with the tier advanced, all parameters and reads have a price', inputOf({ ...ssm, tier: 'advanced' }, 10), 0.5 + 0.05],
  ['with higher throughput, all reads have a price', inputOf({ ...ssm, highThroughput: true }, 300), 1.5],
  ['a blob of Secrets Manager needs three calls', inputOf({ provider: 'aws-secrets-manager', layout: 'blob' }, 1), 0.4 + 0.015],
  ['Google charges for the versions that exist, and for accesses', inputOf(google, 10, { versions: 3 }), 0.72 + 0.03],
  ['a version counts in each location', inputOf({ ...google, replicaLocations: 'europe-west1,europe-west4' }, 1), 0.12 + 0.003],
  ['App Configuration has a price for each day', inputOf({ provider: 'azure-app-configuration' }, 9), 36.525],
  [
    'a second mirror to App Configuration pays only for calls above the included ones',
    { ...inputOf({ provider: 'azure-app-configuration' }, 9), callsOfOlderMirrors: 200_000 * 30.4375 - 500 },
    0.003,
  ],
  ['without scans, there are no calls', { ...inputOf({ provider: 'azure-key-vault' }, 9), scanIntervalMs: null }, 0],
  ['mirrors to your own servers cost nothing', inputOf({ provider: 'file' }, 9), 0],
])('%s', (_rule, input, usd) => {
  expect(monthlyCostOf(input).usd).toBeCloseTo(usd, 6);
});

test.each(['gcp-parameter-manager'])('the unknown price of %s makes the sum unknown, and never 0', (provider) => {
  const { lines, usd } = monthlyCostOf(inputOf({ provider }, 3));
  expect([lines[0], usd]).toMatchObject([{ quantity: 3, priceUsd: null, priceDate: null, usd: null }, null]);
});

test('each known price has a date, and none is later than that of the list', () => {
  const known = Object.values(priceList.prices).filter(({ usd }) => usd !== null);
  expect(known.filter(({ date }) => date === undefined || date > priceList.date)).toEqual([]);
});

test('the options of a stored definition decide its price', () => {
  const definition = { provider: 'aws-ssm', targetKey: '', layout: 'per-variable' } as const;
  expect(pricedTargetOf({ ...definition, options: [] })).toMatchObject({ tier: 'auto', highThroughput: false });
  const options = [
    { key: 'keep_versions', value: '5' },
    { key: 'throughput', value: 'high' },
    { key: 'tier', value: 'advanced' },
  ];
  expect(pricedTargetOf({ ...definition, options })).toMatchObject({ tier: 'advanced', highThroughput: true, keepVersions: 5 });
});
