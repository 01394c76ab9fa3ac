import { expect, test } from '@jest/globals';

import { checkNoLoss } from './rest-checks.ts';
import { type Scenario, scenario } from './scenario.ts';
import { conflictsOf } from './write-record.ts';

/** The old home writes the values while it is cut off. It then returns, and takes the state of the new home. */
async function writeDuringForcedMove(world: Scenario, values: readonly string[]): Promise<void> {
  world.links.isolate('eu');
  for (const value of values) world.set('eu', 'pay/a', value);
  await world.force('us');
  await world.heal();
}

test(
  'a write is not lost if the new home has the same content at another version',
  scenario(async (world) => {
    await writeDuringForcedMove(world, ['temporary', '1']);
    expect(world.conflicts('eu')).toEqual([]);
    world.set('us', 'pay/a', '2');
    await world.rest();
    expect(world.get('eu', 'pay/a')).toBe('2');
  }),
);

test(
  'a write is lost if no region keeps the equal state that replaced it',
  scenario(async (world) => {
    await writeDuringForcedMove(world, ['temporary', '1']);
    expect(() => checkNoLoss([], world.record)).toThrow('no write is lost silently');
  }),
);

test(
  'a write is lost if the new home has other content and no conflict keeps it',
  scenario(async (world) => {
    await writeDuringForcedMove(world, ['temporary', '2']);
    expect(world.conflicts('eu')).toEqual(['pay/a=2']);
    const oldHome = world.cluster('eu');
    oldHome.commit({ kind: 'dismiss-conflicts', conflicts: conflictsOf(oldHome) });
    await expect(world.rest()).rejects.toThrow('no write is lost silently');
  }),
);
