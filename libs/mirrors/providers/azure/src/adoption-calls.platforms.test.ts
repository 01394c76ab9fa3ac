import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { isFullRun } from '../../../../../test/support/full-run.ts';
import { storeHarness } from './testing/azure-settings.ts';
import { vaultHarness } from './testing/azure-stores.ts';

let fake: AzureFake;
beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());

const variables = Object.fromEntries(Array.from({ length: 10 }, (_, i) => [`K${i}`, '1']));
const scanIntervalMs = 2_400_000;

async function callsFor(open: typeof vaultHarness | typeof storeHarness, environments: number): Promise<number> {
  const under = open(fake);
  const { harness } = under;
  fake.calls.length = 0;
  harness.define(under.definitionOf());
  for (let i = 0; i < environments; i++) {
    for (const [name, value] of Object.entries(variables)) {
      if ('vault' in under) under.vault.put(`e${i}--${name}`, value);
      else under.store.put(`e${i}`, name, value);
    }
    harness.cluster.write(`e${i}`, variables);
  }
  await harness.startLeader({ scanIntervalMs });
  await harness.advance(1.3 * scanIntervalMs);
  harness.cluster.undefine(1);
  await harness.settled();
  await harness.close();
  expect(harness.writes).toBe(2 * environments * Object.keys(variables).length);
  return fake.calls.length;
}

test.each([
  ['Key Vault', vaultHarness],
  ['App Configuration', storeHarness],
] as const)(
  'adopting, scanning and leaving ten times the objects of %s takes at most 12 times the calls',
  async (_store, open) => {
    const environments = isFullRun ? 30 : 5;
    const [few, many] = [await callsFor(open, environments), await callsFor(open, 10 * environments)];
    expect(many).toBeLessThanOrEqual(12 * few);
  },
  600_000,
);
