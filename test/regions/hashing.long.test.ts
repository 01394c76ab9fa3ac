import type { Client } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalFederation } from './federation.ts';
import { settledSlots, SpreadLoad } from './spread-load.ts';

const testMsMax = 600_000;
let federation: LocalFederation;

beforeAll(async () => {
  federation = await LocalFederation.create({ regions: ['eu', 'us', 'ap', 'sa'], delayMs: () => 50 });
  await Promise.all(federation.names.map((name) => federation.restart(name)));
}, testMsMax);
afterAll(() => federation.close());

const versions = async (client: Client): Promise<number[]> => {
  const found = [];
  for await (const { version } of client.environments.list({ prefix: 'shops/' })) found.push(version);
  return found;
};

test(
  'no call fails and no watch misses a change while a region joins and another one leaves, and the copies survive a loss',
  async () => {
    const [eu, us] = [federation.client('eu'), federation.client('us')];
    for (const name of ['us', 'ap'])
      await eventually(`${name} is added`, () => eu.regions.add(name, federation.addressesOf(name)), testMsMax);
    await eu.regions.setPlacement('shops/', { hashedHome: true, copyCount: 2 });
    await settledSlots(eu, 'shops/');
    const clients = await Promise.all(['eu', 'us'].map((name) => federation.connect(name)));
    const load = await SpreadLoad.start(clients, 'shops/', 100);
    expect((await us.regions.add('sa', federation.addressesOf('sa'))).pendingHomes).toEqual([]);
    expect(await settledSlots(eu, 'shops/')).toEqual([64, 64, 64, 64]);
    await us.regions.remove('ap', { timeoutMs: testMsMax });
    expect((await settledSlots(us, 'shops/')).toSorted((a, b) => a - b)).toEqual([85, 85, 86]);
    await load.stop();
    expect(load.problems).toEqual([]);

    // These strong reads also wait for the copies.
    const [before] = await Promise.all([versions(us), versions(federation.client('sa'))]);
    await federation.kill('eu');
    await us.regions.movePlacement('shops/', 'us', { force: 'eu is lost' });
    await us.regions.remove('eu', { timeoutMs: testMsMax });
    expect(await settledSlots(us, 'shops/')).toEqual([128, 128]);
    expect(await versions(us)).toEqual(before);
    expect(federation.faults()).toEqual([]);
  },
  testMsMax,
);
