import { removeRegion } from '@env-cli/federation';
import { expect, test } from '@jest/globals';

import { setOf } from './commands.ts';
import { type Scenario, scenario } from './scenario.ts';
import { liveIn } from './write-record.ts';

/** `us` misses one write of `pay/a` and `pay/z`, and needs a fill for it. */
async function missWrite(world: Scenario): Promise<void> {
  world.set('eu', 'pay/z', '1');
  await world.rest();
  world.links.isolate('us');
  await world.pass(20);
  world.write('eu', [setOf('pay/a', 'VALUE', '2'), setOf('pay/z', 'VALUE', '2')]);
  world.compact('eu');
}

/** `us` takes one page of a fill, and then loses all other regions. */
async function interruptFill(world: Scenario): Promise<void> {
  for (const name of ['m1', 'm2', 'm3', 'm4']) world.set('eu', `pay/${name}`, name.padEnd(100_000));
  await missWrite(world);
  world.observers.add(({ cluster }) => {
    if (cluster.name === 'us' && world.get('us', 'pay/a') === '2') cluster.isFull = true;
  });
  world.cluster('ap').stop();
  world.links.heal();
  await world.pass(30);
  world.links.isolate('us');
  expect([world.get('us', 'pay/a'), world.get('us', 'pay/z')]).toEqual(['2', '1']);
}

test(
  'a forced move refuses a copy with half of a write, and names the older range',
  scenario(async (world) => {
    await interruptFill(world);
    const range = /the environments after pay\/m\d can be older than the others/;
    await expect(world.force('us')).rejects.toThrow(new RegExp(`has no complete copy of pay/: ${range.source}`));
    expect(world.holding('us')?.kind).toBe('copy');
    expect(await world.force('us', true)).toEqual([expect.stringMatching(range)]);
    expect(world.holding('us')?.kind).toBe('home');
  }),
);

test(
  'apply refuses a forced move that was proposed before a fill began',
  scenario(async (world) => {
    await interruptFill(world);
    const us = world.cluster('us');
    const { id, tenure } = us.federation!.placements[0]!;
    const event = { kind: 'take-home', id, replaces: tenure.epoch, epoch: tenure.epoch + 1, acceptsIncomplete: false } as const;
    expect(us.commit({ kind: 'change-regions', event })).toEqual({ kind: 'refused', refusal: { code: 'regions-changed' } });
  }),
);

test(
  'a page of a fill with two environments takes one revision',
  scenario(async (world) => {
    await missWrite(world);
    await world.heal();
    expect(new Set(['pay/a', 'pay/z'].map((name) => liveIn(world.cluster('us'), name)!.modifyRevision)).size).toBe(1);
  }),
);

test(
  'a planned move waits for the fill of a copy that has missed several moves',
  scenario(async (world) => {
    const heal = world.links.isolate('us');
    for (const [from, to] of [
      ['eu', 'ap'],
      ['ap', 'eu'],
      ['eu', 'ap'],
    ] as const) {
      world.set(from, 'pay/a', `before the move to ${to}`);
      await world.move(from, to);
    }
    heal();
    await new Promise((resolve) => world.on('fill', () => resolve(null)));
    world.cluster('us').commitMsMax = 500;
    await world.move('ap', 'us');
    expect(world.get('us', 'pay/a')).toBe('before the move to ap');
  }),
);

test.each(['compacted its history', 'was removed'])('a lost deletion of an old home that %s gives a conflict', (what) =>
  scenario(async (world) => {
    world.set('eu', 'pay/earlier', '1');
    world.write('eu', [{ kind: 'delete', environment: 'pay/earlier' }]);
    await world.rest();
    world.links.isolate('eu');
    world.write('eu', [{ kind: 'delete', environment: 'pay/a' }]);
    await world.force('us');
    world.set('us', 'pay/new', '1');
    if (what === 'was removed') await removeRegion(world.admin('us'), 'eu');
    else world.compact('eu');
    await world.heal();
    await world.pass(30);
    expect(world.conflicts('eu')).toEqual(['pay/a=deleted']);
    expect(world.conflicts('ap')).toEqual([]);
  })(),
);
