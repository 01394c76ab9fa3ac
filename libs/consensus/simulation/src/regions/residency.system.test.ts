import { expect, test } from '@jest/globals';
import { rejoin } from '@env-cli/federation';
import type { PlacementSettings } from '@env-cli/regions';

import { idleMirrors } from './commands.ts';
import { scenario } from './scenario.ts';

test(
  'a region outside of the jurisdiction erases its copy when it hears of the recall',
  scenario(async (world) => {
    world.links.isolate('us');
    await world.place('eu', { stay: ['eu'] });
    world.set('eu', 'pay/b', 'private');
    await world.heal();
    expect(world.get('us', 'pay/a')).toBeNull();
    expect(world.cluster('us').first.tables.size('changes')).toBe(0);
  }),
);

test(
  'regions outside do not learn a hidden prefix',
  scenario(async (world) => {
    await world.place('eu', { prefix: 'people/', stay: ['eu'], outside: 'hide' });
    await world.rest();
    expect(JSON.stringify(world.cluster('us').federation)).not.toContain('people/');
  }),
);

test(
  'a forced move does not bring back old settings',
  scenario(async (world) => {
    world.links.isolate('us');
    await world.place('eu', { copies: ['us'] });
    await world.force('us');
    await world.heal();
    expect(world.holding('ap')?.kind).toBe('remote');
  }),
);

test(
  'a home that is not among the copies accepts no wider settings from outside',
  scenario(async (world) => {
    await world.place('eu', { stay: ['eu'] });
    const report = (changes: Partial<PlacementSettings>): Promise<void> => {
      const placement = world.cluster('eu').federation!.placements[0]!;
      const settings = { ...placement.settings, ...changes, stamp: placement.settings.stamp + 1 };
      return world
        .admin('eu')
        .local.learn({ regions: [], placements: [{ ...placement, settings }] }, world.cluster('us').identity);
    };
    await report({ copies: [] });
    await report({ copies: ['us'], stay: [] });
    await world.rest();
    expect(world.get('us', 'pay/a')).toBeNull();
  }),
);

test(
  'a new home recalls a copy that no holder can confirm',
  scenario(async (world) => {
    await world.place('eu', { copies: ['us'] });
    await world.rest();
    world.links.isolate('us');
    await world.place('eu', { copies: 'all' });
    await world.pass(2);
    world.cluster('eu').stop();
    await world.force('us');
    await world.heal();
    expect(world.holding('ap')?.kind).toBe('remote');
  }),
);

test(
  'a copy that cannot confirm a wider jurisdiction still obeys a recall',
  scenario(async (world) => {
    await world.place('eu', { stay: ['eu'] });
    const backup = world.backup('eu');
    await world.place('eu', { stay: [] });
    await world.rest();
    await world.move('eu', 'us');
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    await world.place('us', { copies: [] });
    await world.rest();
    expect(world.get('eu', 'pay/a')).toBeNull();
  }),
);

test(
  'a home that a cut has left outside of the jurisdiction can move back, also after an interrupted fill',
  scenario(async (world) => {
    for (const mirror of idleMirrors) world.cluster('eu').commit(mirror);
    world.links.isolate('us');
    await world.place('eu', { stay: ['eu'] });
    world.set('eu', 'pay/a', 'lost');
    await world.force('us');
    for (let at = 0; at < 30; at++) world.set('us', `pay/n${at}`, '1');
    const interrupt = (): void => {
      if (world.get('eu', 'pay/n0') !== null && world.observers.delete(interrupt)) world.cluster('eu').isFull = true;
    };
    world.observers.add(interrupt);
    world.links.heal();
    await world.pass(40);
    expect(world.holding('eu')).toMatchObject({ problem: 'no-space' });
    world.cluster('eu').isFull = false;
    await world.rest();
    await world.move('us', 'eu');
    await world.rest();
    expect([world.get('eu', 'pay/n9'), world.get('us', 'pay/n9')]).toEqual(['1', null]);
  }),
);
