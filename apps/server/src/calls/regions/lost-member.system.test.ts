import { RegionError } from '@env-cli/federation';
import { Consistency } from '@env-cli/wire';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { PlacedRegions } from '../../testing/placed-regions.ts';

let regions: PlacedRegions;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us']);
  await regions.place('p/');
  await regions.set('eu', 'p/a', '1');
});
afterAll(() => regions.close());

test.each([
  ['strong', 'confirm', { consistency: Consistency.STRONG }],
  ['forwarded', 'call', { home: 'eu' }],
])('a %s read at a copy asks again if the member of the home is lost during the question', async (_kind, lostMethod, options) => {
  const { network } = regions.all;
  network.beforeResponse = async (method) => {
    if (method !== lostMethod) return;
    network.beforeResponse = null;
    throw new RegionError('unreached', 'the connection was lost');
  };
  expect(await regions.value('us', 'p/a', options)).toBe('1');
  expect(network.beforeResponse).toBeNull();
});

test('reads and writes in a session leave a silent member early, and a write without a session does not', async () => {
  const session = await regions.session('us');
  const sent = jest.spyOn(regions.all.get('us').region.local.ports.network, 'call');
  await regions.value('us', 'p/a', { consistency: Consistency.STRONG });
  await regions.value('us', 'p/a', { home: 'eu' });
  await regions.set('us', 'p/b', '1', { session });
  await regions.set('us', 'p/b', '2');
  const calls = sent.mock.calls.filter(([, method]) => method === 'call' || method === 'confirm');
  expect(calls.map(([to]) => to.isRepeatable)).toEqual([true, true, true, false]);
});
