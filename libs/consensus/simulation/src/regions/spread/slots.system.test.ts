import { expect, test } from '@jest/globals';
import { adoptPlacement, moveHome, removePlacement, removeRegion, requirePlacement, takeSlots } from '@env-cli/federation';
import { placedAt, slotsOf } from '@env-cli/regions';

import { namespace } from '../commands.ts';
import { type Scenario, scenario } from '../scenario.ts';

const shops = { namespace, prefix: 'shops/' };
const names = Array.from({ length: 30 }, (_, at) => `shops/${at}`);

async function spread(world: Scenario, copyCount: number): Promise<void> {
  for (const name of names) world.set('eu', name, '1');
  await world.place('eu', { ...shops, copyCount, isHomeHashed: true, slotCount: 6 });
  await world.rest();
}

function holdersOf(world: Scenario, name: string): string[] {
  return world.clusters.map((cluster) => cluster.name).filter((region) => world.get(region, name) !== null);
}

function homesIn(world: Scenario, region: string): string[] {
  const federation = world.cluster(region).federation!;
  return slotsOf(federation, requirePlacement(federation, shops).placement).map(({ placement }) => placement.tenure.homeName);
}

test(
  'a region that joins gets its share of the slots, and returns it when it leaves',
  scenario(async (world) => {
    await spread(world, 2);
    world.start('sa');
    await world.add('eu', 'sa');
    await world.rest();
    expect(homesIn(world, 'eu')).toContain('sa');
    await removeRegion(world.admin('ap'), 'us');
    await world.rest();
    expect(homesIn(world, 'eu').toSorted()).toEqual(['ap', 'ap', 'eu', 'eu', 'sa', 'sa']);
    for (const name of names) expect(holdersOf(world, name)).toHaveLength(2);
  }),
);

test(
  'the copies take the slots of a lost home, and its last write becomes a conflict',
  scenario(async (world) => {
    await spread(world, 2);
    const name = names.find((each) => placedAt(world.cluster('eu').federation!, namespace, each)!.holding.kind === 'home')!;
    const force = (region: string): Promise<string[]> => takeSlots(world.admin(region), { ...shops, acceptsIncomplete: false });
    await expect(force('us')).rejects.toThrow('all homes of shops/ respond');
    world.links.isolate('eu');
    world.set('eu', name, 'lost');
    await force('us');
    if (homesIn(world, 'us').includes('eu')) await force('ap');
    await world.pass(1);
    expect(homesIn(world, 'us')).not.toContain('eu');
    await world.heal();
    expect(world.conflicts('eu')).toEqual([`${name}=lost`]);
    expect(homesIn(world, 'us')).toContain('eu');
  }),
);

test(
  'the only copy of a slot is given up only with consent',
  scenario(async (world) => {
    await spread(world, 1);
    world.cluster('us').stop();
    await expect(removeRegion(world.admin('eu'), 'us')).rejects.toThrow('is a home of shops/, and does not respond');
    await expect(takeSlots(world.admin('eu'), { ...shops, acceptsIncomplete: false })).rejects.toThrow(
      'complete copy of 2 slots',
    );
    await takeSlots(world.admin('eu'), { ...shops, acceptsIncomplete: true });
    await removeRegion(world.admin('eu'), 'us');
    await world.rest();
    expect(homesIn(world, 'eu')).not.toContain('us');
  }),
);

test(
  'a narrower residency moves the slots into the jurisdiction',
  scenario(async (world) => {
    await spread(world, 1);
    await world.place('eu', { ...shops, stay: ['eu'] });
    await world.rest();
    for (const name of names) expect(holdersOf(world, name)).toEqual(['eu']);
  }),
);

test(
  'a spread placement is removed only when one region has all environments',
  scenario(async (world) => {
    await spread(world, 1);
    await expect(removePlacement(world.admin('eu'), shops)).rejects.toThrow('Gather them first');
    await world.place('eu', { ...shops, isHomeHashed: false });
    await moveHome(world.admin('eu'), shops, 'us');
    await world.rest();
    await removePlacement(world.admin('us'), shops);
    await world.rest();
    for (const name of names) expect(holdersOf(world, name)).toEqual(['us']);
  }),
);

test(
  'an adoption lists the own environments of all slots',
  scenario(async (world) => {
    for (const name of names) world.set('us', name, 'own');
    await world.place('eu', { ...shops, copyCount: 1, isHomeHashed: true, slotCount: 6, force: true });
    await world.rest();
    await adoptPlacement(world.admin('us'), shops);
    await world.rest();
    expect(world.conflicts('us')).toHaveLength(names.length);
  }),
);

test(
  'invalid choices about slots are refused',
  scenario(async (world) => {
    await expect(world.place('eu', { copyCount: 2 })).rejects.toThrow('was created with no slots');
    await expect(world.place('eu', { ...shops, copyCount: 17 })).rejects.toThrow('copies must be from 1 to 16');
    await expect(world.place('eu', { ...shops, copyCount: 1, slotCount: 0 })).rejects.toThrow('slots must be from 1 to 128');
    await expect(world.place('eu', { ...shops, slotCount: 4 })).rejects.toThrow('only a spread placement has slots');
    await expect(world.place('eu', { ...shops, copyCount: 2, delays: [{ region: 'us', ms: 1 }] })).rejects.toThrow(
      'with a delay',
    );
  }),
);

test(
  'a forced move takes the slots of a second silent region only if the operator names it',
  scenario(async (world) => {
    await spread(world, 3);
    world.links.isolate('eu');
    const move = { ...shops, acceptsIncomplete: false };
    await expect(takeSlots(world.admin('eu'), move)).rejects.toThrow('the regions ap, us do not respond');
    await takeSlots(world.admin('eu'), { ...move, lostRegions: ['ap'] });
    expect(new Set(homesIn(world, 'eu'))).toEqual(new Set(['eu', 'us']));
  }),
);
