import { expect, test } from '@jest/globals';
import { removePlacement, removeRegion } from '@env-cli/federation';

import { pay, scenario } from './scenario.ts';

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

test(
  'a forced move first takes the newest copy that it can reach',
  scenario(async (world) => {
    world.links.isolate('eu', ['us']);
    world.set('eu', 'pay/a', '2');
    await world.pass(1);
    world.links.isolate('eu');
    await world.force('us');
    expect(world.get('us', 'pay/a')).toBe('2');
    await world.heal();
    expect(world.conflicts('eu')).toEqual([]);
  }),
);

test(
  'of two forced moves one wins, and the writes of the other become conflicts',
  scenario(async (world) => {
    for (const name of ['us', 'ap']) {
      world.links.isolate(name);
      await world.force(name);
      world.set(name, 'pay/a', name);
    }
    await world.heal();
    const loser = world.get('eu', 'pay/a') === 'us' ? 'ap' : 'us';
    expect(world.conflicts(loser)).toEqual([`pay/a=${loser}`]);
  }),
);

test(
  'the old home can take back a move to a region that died',
  scenario(async (world) => {
    world.on('hand-home', () => world.cluster('us').stop());
    await expect(world.move('eu', 'us')).rejects.toThrow('has not confirmed the move');
    await expect(world.place('eu')).rejects.toThrow('has no home until its move to us ends');
    await world.force('eu');
    world.set('eu', 'pay/a', '2');
    world.cluster('us').elect();
    await world.rest();
    expect(world.get('us', 'pay/a')).toBe('2');
  }),
);

test(
  'a planned move fails if another region takes the home meanwhile',
  scenario(async (world) => {
    world.on('hand-home', () => {
      world.cluster('us').stop();
      world.scheduler.spawn(world.force('ap'));
    });
    await expect(world.move('eu', 'us')).rejects.toMatchObject({ code: 'changed' });
  }),
);

test(
  'a forced move succeeds if the newest copy completes a planned move',
  scenario(async (world) => {
    world.on('hand-home', () => world.links.isolate('eu', ['us']));
    const writing = (): void => {
      if (world.set('eu', 'pay/a', `${world.scheduler.nowMs}`).kind === 'applied') world.scheduler.after(2, writing);
    };
    writing();
    const planned = world.move('eu', 'us');
    await world.pass(2);
    await Promise.all([planned, world.force('us')]);
    expect(world.get('us', 'pay/a')).toBe(world.get('eu', 'pay/a'));
  }),
);

test(
  'a copy that missed a move is filled if the old home has deleted its environments',
  scenario(async (world) => {
    world.cluster('ap').stop();
    world.set('eu', 'pay/a', '2');
    await world.move('eu', 'us');
    await world.place('us', { copies: ['ap'] });
    await world.rest();
    world.cluster('ap').elect();
    await world.rest();
    expect(world.get('ap', 'pay/a')).toBe('2');
  }),
);

test(
  'writes of a former home become conflicts if it returns without them',
  scenario(async (world) => {
    await world.move('eu', 'us');
    await world.place('us', { copies: [] });
    await world.rest();
    world.links.isolate('us');
    await world.force('eu', true);
    await world.heal();
    expect(world.conflicts('us')).toEqual(['pay/a=1']);
  }),
);

test(
  'a region that is removed during its planned move keeps its environments',
  scenario(async (world) => {
    await world.place('eu', { copies: ['us'] });
    world.on('hand-home', () => world.cluster('us').stop());
    await expect(world.move('eu', 'us')).rejects.toThrow('has not confirmed the move');
    await removeRegion(world.admin('ap'), 'eu');
    await world.pass(3);
    expect(world.get('eu', 'pay/a')).toBe('1');
  }),
);

test(
  'both homes of a cut keep their environments if one removes the placement',
  scenario(async (world) => {
    world.links.isolate('eu');
    await world.force('us');
    world.set('us', 'pay/a', '2');
    await removePlacement(world.admin('eu'), pay);
    await world.heal();
    expect(['eu', 'us', 'ap'].map((name) => world.get(name, 'pay/a'))).toEqual(['1', '2', null]);
  }),
);

test(
  'a second move waits for a target that has not followed the first one yet',
  scenario(async (world) => {
    world.cluster('us').commitMsMax = 1_000;
    await world.move('eu', 'ap');
    await world.move('ap', 'us');
    expect(world.holding('us')?.kind).toBe('home');
  }),
);
