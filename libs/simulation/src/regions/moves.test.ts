import { expect, test } from '@jest/globals';

import { scenario } from './scenario.ts';

test(
  'a planned move loses no write, and needs no fill',
  scenario(async (world) => {
    world.on('hand-home', () =>
      expect(world.set('eu', 'pay/a', 'late')).toMatchObject({ refusal: { code: 'not-home', home: 'us' } }),
    );
    world.set('eu', 'pay/a', '2');
    await world.move('eu', 'us');
    expect(world.get('us', 'pay/a')).toBe('2');
    world.set('us', 'pay/a', '3');
    await world.rest();
    expect([world.get('eu', 'pay/a'), world.get('ap', 'pay/a')]).toEqual(['3', '3']);
    expect(world.scheduler.counts.has('fill after a move')).toBe(false);
  }),
);

test(
  'after a forced move, the old home lists its lost writes and deletions',
  scenario(async (world) => {
    world.set('eu', 'pay/c', 'seen');
    await world.rest();
    world.links.isolate('eu');
    world.write('eu', [{ kind: 'delete', environment: 'pay/a' }]);
    world.set('eu', 'pay/b', 'lost');
    await world.force('us');
    world.set('us', 'pay/c', 'new');
    await world.heal();
    expect(world.get('eu', 'pay/a')).toBe('1');
    expect(world.conflicts('eu')).toEqual(['pay/a=deleted', 'pay/b=lost']);
    expect(world.conflicts('ap')).toEqual([]);
  }),
);
