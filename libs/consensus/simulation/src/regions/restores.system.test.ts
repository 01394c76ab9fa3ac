import { expect, test } from '@jest/globals';
import { rejoin, removePlacement, removeRegion } from '@env-cli/federation';

import { pay, scenario } from './scenario.ts';

test(
  'a restored home accepts no writes until it has taken the newer state of a copy',
  scenario(async (world) => {
    const backup = world.backup('eu');
    world.set('eu', 'pay/a', '2');
    await world.rest();
    world.restore(backup);
    expect(world.set('eu', 'pay/a', 'early')).toMatchObject({ refusal: { code: 'not-home' } });
    await expect(world.place('eu')).rejects.toThrow('Run `env-cli region rejoin` first');
    await rejoin(world.admin('eu'), { alone: false });
    await world.rest();
    expect([world.holding('eu')?.kind, world.get('eu', 'pay/a')]).toEqual(['home', '2']);
  }),
);

test(
  'a restored home that continues alone turns the newer writes into conflicts',
  scenario(async (world) => {
    const backup = world.backup('eu');
    world.set('eu', 'pay/a', '2');
    await world.rest();
    world.restore(backup);
    world.links.isolate('eu');
    await expect(rejoin(world.admin('eu'), { alone: false })).rejects.toThrow('can have newer writes than the backup');
    await rejoin(world.admin('eu'), { alone: true });
    await world.heal();
    expect(world.conflicts('us')).toEqual(['pay/a=2']);
  }),
);

test(
  'a restored home takes the state of a copy that was added after the backup',
  scenario(async (world) => {
    await world.place('eu', { copies: [] });
    const backup = world.backup('eu');
    await world.place('eu', { copies: ['us'] });
    world.set('eu', 'pay/a', '2');
    await world.rest();
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    await world.rest();
    expect([world.get('eu', 'pay/a'), world.get('us', 'pay/a')]).toEqual(['2', '2']);
  }),
);

test(
  'a restored home takes the placements that it created after or during the backup',
  scenario(async (world) => {
    let backup = world.backup('eu');
    for (const prefix of ['shop/', 'web/']) world.set('eu', `${prefix}a`, '1');
    world.on('reserve', () => (backup = world.backup('eu')));
    for (const prefix of ['shop/', 'web/']) {
      await world.place('eu', { prefix });
      world.set('eu', `${prefix}a`, '2');
    }
    await world.rest();
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    await world.rest();
    expect([world.get('eu', 'shop/a'), world.get('eu', 'web/a')]).toEqual(['2', '2']);
    expect(world.conflicts('eu')).toEqual([]);
  }),
);

test(
  'a restored home keeps the environments of a placement that was removed after the backup',
  scenario(async (world) => {
    const backup = world.backup('eu');
    await removePlacement(world.admin('eu'), pay);
    await world.rest();
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    await world.rest();
    expect(world.get('eu', 'pay/a')).toBe('1');
  }),
);

test(
  'a restored region does not take back a home that has moved',
  scenario(async (world) => {
    const backup = world.backup('eu');
    await world.move('eu', 'us');
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    await world.rest();
    expect(world.holding('eu')?.kind).toBe('copy');
  }),
);

test(
  'a region that is restored from a backup after its removal gets copies again',
  scenario(async (world) => {
    await removeRegion(world.admin('eu'), 'us');
    await world.pass(2);
    world.restore(world.backup('us'));
    await world.add('eu', 'us');
    await world.rest();
    expect(world.get('us', 'pay/a')).toBe('1');
  }),
);
