import { expect, test } from '@jest/globals';
import {
  adoptPlacement,
  catchUp,
  removePlacement,
  removeRegion,
  LocalRegion,
  type RegionNetwork,
  ReplicationManager,
} from '@env-cli/federation';

import { setOf } from './commands.ts';
import { damage } from './damage.ts';
import { pay, scenario } from './scenario.ts';
import { Writers } from './writers.ts';

test(
  'a write to two placements is one revision of a copy',
  scenario(async (world) => {
    await world.place('eu', { prefix: 'shop/' });
    await world.pass(3);
    const { revision } = world.cluster('us').progress;
    world.write('eu', [setOf('pay/a', 'VALUE', '2'), setOf('shop/a', 'VALUE', '2')]);
    await world.rest();
    expect(world.cluster('us').progress.revision).toBe(revision + 1);
  }),
);

test(
  'a copy that was away for longer than the log is filled, and loses the deleted environments',
  scenario(async (world) => {
    world.links.isolate('us');
    world.write('eu', [{ kind: 'delete', environment: 'pay/a' }]);
    new Writers(world).writeLarge(world.cluster('eu'), 'pay/');
    world.compact('eu');
    await world.pass(1);
    await world.heal();
    expect(world.get('us', 'pay/a')).toBeNull();
    expect(world.scheduler.counts.has('fill of several pages')).toBe(true);
  }),
);

test(
  'a copy that cannot reach the home is filled from another copy',
  scenario(async (world) => {
    world.links.isolate('eu', ['us']);
    world.set('eu', 'pay/a', '2');
    await world.pass(20);
    expect(world.get('us', 'pay/a')).toBe('2');
  }),
);

test(
  'a fill returns to the home if its relay loses the copy',
  scenario(async (world) => {
    world.links.isolate('eu', ['us']);
    world.set('eu', 'pay/a', '2');
    world.cluster('us').isFull = true;
    await world.pass(20);
    await world.place('eu', { copies: ['us'] });
    await world.pass(2);
    world.cluster('us').isFull = false;
    await world.heal();
    expect(world.get('us', 'pay/a')).toBe('2');
  }),
);

test(
  'a copy without a master key stops before a secret, and other placements continue',
  scenario(async (world) => {
    world.cluster('us').keys.mode = 'plain';
    await world.place('eu', { prefix: 'shop/' });
    await world.pass(3);
    new Writers(world).writeAll(world.cluster('eu'), 'pay/');
    world.set('eu', 'shop/a', '1');
    await world.pass(3);
    expect(world.holding('us')).toMatchObject({ problem: 'no-master-key' });
    expect(world.get('us', 'shop/a')).toBe('1');
    world.cluster('us').keys.mode = 'encrypted';
    await world.rest();
  }),
);

test(
  'the comparison repairs wrong content and a surplus environment',
  scenario(async (world) => {
    damage(world, 'us', 'pay/a', 'whole');
    damage(world, 'ap', 'pay/surplus', 'whole');
    expect(world.get('us', 'pay/a')).toBeNull();
    await world.pass(65);
    expect(world.get('us', 'pay/a')).toBe('1');
    expect(world.record.of(world.cluster('ap')).steps.get('pay/surplus')).toHaveLength(2);
  }),
);

test(
  'a change of a missing environment repairs it at once',
  scenario(async (world) => {
    damage(world, 'us', 'pay/a', 'deleted');
    world.write('eu', [setOf('pay/a', 'WITH', '2')]);
    await world.pass(2);
    expect(world.get('us', 'pay/a')).toBe('1');
  }),
);

test(
  'a delayed copy takes a change after its delay, or after a catch-up',
  scenario(async (world) => {
    await world.place('eu', { delays: [{ region: 'us', ms: 10_000 }] });
    await world.rest();
    world.set('eu', 'pay/a', '2');
    await world.pass(9);
    expect(world.get('us', 'pay/a')).toBe('1');
    await world.pass(3);
    expect(world.get('us', 'pay/a')).toBe('2');
    world.set('eu', 'pay/a', '3');
    await catchUp(world.admin('eu'), pay);
    await world.pass(1);
    world.set('eu', 'pay/a', '4');
    await world.pass(3);
    expect(world.get('us', 'pay/a')).toBe('3');
  }),
);

test(
  'a new delay holds for the next write, before the copy has learnt of it',
  scenario(async (world) => {
    world.on('configure', () => world.pass(0).then(() => world.set('eu', 'pay/a', '2')));
    await world.place('eu', { delays: [{ region: 'us', ms: 10_000 }] });
    await world.pass(9);
    expect(world.get('us', 'pay/a')).toBe('1');
    await world.pass(3);
    expect(world.get('us', 'pay/a')).toBe('2');
  }),
);

test(
  'a fill during a planned move keeps the delay',
  scenario(async (world) => {
    await world.place('eu', { copies: ['us'] });
    await world.rest();
    world.cluster('ap').stop();
    await world.place('eu', { copies: 'all', delays: [{ region: 'ap', ms: 60_000 }] });
    world.set('eu', 'pay/a', 'bad');
    world.on('hand-home', () => {
      world.cluster('us').stop();
      world.cluster('ap').elect();
    });
    await expect(world.move('eu', 'us')).rejects.toThrow('has not confirmed the move');
    expect(world.get('ap', 'pay/a')).not.toBe('bad');
  }),
);

test(
  'own environments stay local until they are adopted, and those that differ become conflicts',
  scenario(async (world) => {
    world.start('sa');
    world.set('sa', 'pay/a', '1');
    world.set('sa', 'pay/b', 'own');
    await world.add('eu', 'sa', true);
    await world.rest();
    expect(world.get('sa', 'pay/b')).toBe('own');
    await adoptPlacement(world.admin('sa'), pay);
    await world.rest();
    expect(world.conflicts('sa')).toEqual(['pay/b=own']);
  }),
);

test(
  'an adopted environment that came from an earlier copy needs no repair',
  scenario(async (world) => {
    world.links.isolate('us');
    await world.force('us');
    await removeRegion(world.admin('eu'), 'us');
    await world.heal();
    await world.add('eu', 'us', true);
    await world.rest();
    await adoptPlacement(world.admin('us'), pay);
    await world.rest();
    world.set('eu', 'pay/a', '2');
    await world.rest();
    expect(world.scheduler.counts.has('repair by a feed')).toBe(false);
  }),
);

test(
  'a removed region deletes its copies, and returns under a new number',
  scenario(async (world) => {
    const { number } = world.cluster('us').federation!;
    await removeRegion(world.admin('eu'), 'us');
    await world.pass(2);
    expect(world.get('us', 'pay/a')).toBeNull();
    await expect(world.place('us')).rejects.toThrow('was removed from its federation');
    await world.add('eu', 'us');
    await world.rest();
    expect(world.get('us', 'pay/a')).toBe('1');
    expect(world.cluster('us').federation!.number).toBeGreaterThan(number);
  }),
);

test(
  'a new region gets a copy only when the home accepts it',
  scenario(async (world) => {
    world.start('sa');
    await world.add('us', 'sa');
    await world.rest();
    expect(world.get('sa', 'pay/a')).toBeNull();
    await world.add('eu', 'sa');
    await world.rest();
    expect(world.get('sa', 'pay/a')).toBe('1');
  }),
);

test(
  'the names of a removed placement are local, and only the home keeps the environments',
  scenario(async (world) => {
    await removePlacement(world.admin('eu'), pay);
    await world.rest();
    expect([world.get('eu', 'pay/a'), world.get('us', 'pay/a')]).toEqual(['1', null]);
    expect(world.set('us', 'pay/a', 'own').kind).toBe('applied');
  }),
);

test(
  'two regions cannot create the same placement at the same time',
  scenario(async (world) => {
    const results = await Promise.allSettled(['us', 'ap'].map((name) => world.place(name, { prefix: 'shop/' })));
    expect(results).toContainEqual({ status: 'rejected', reason: expect.objectContaining({ code: 'overlap' }) });
    await world.rest();
  }),
);

test(
  'the late feed of a second manager causes no fill',
  scenario(async (world) => {
    const { ports } = world.cluster('us').first.local;
    const network: RegionNetwork = {
      async *call(...call) {
        await world.pass(3);
        yield* ports.network.call(...call);
      },
    };
    world.scheduler.spawn(new ReplicationManager(new LocalRegion({ ...ports, network })).run(new AbortController().signal));
    await world.pass(1);
    world.set('eu', 'pay/a', '2');
    await world.pass(1);
    world.compact('eu');
    await world.pass(3);
    expect(world.scheduler.counts.has('stopped: compacted')).toBe(false);
  }),
);
