import { isMarkedFrozen, linkLists, readIntegrity } from '@env-cli/environments';
import { rejoin, removePlacement } from '@env-cli/federation';
import { expect, test } from '@jest/globals';

import { namespace, setOf } from '../commands.ts';
import { damage } from '../damage.ts';
import { pay } from '../scenario.ts';
import { liveIn } from '../write-record.ts';
import { grantOf, linkedScenario, LinkedWorld } from './linked-world.ts';

const frozen = linkLists.frozen(namespace);
const children = Array.from({ length: 105 }, (_, at) => `pay/c${100 + at}`);
const shop = { prefix: 'shop/' };

function marks(world: LinkedWorld): boolean[] {
  return ['eu', 'us', 'ap'].map((region) => isMarkedFrozen(liveIn(world.cluster(region), 'pay/a')!.properties));
}

/** Each returns the new home. */
const moves: Record<string, (world: LinkedWorld) => Promise<string>> = {
  'a planned move': (world) => world.move('eu', 'us').then(() => 'us'),
  'a forced move': async (world) => {
    world.links.isolate('eu');
    await world.force('us');
    return 'us';
  },
  'a restore': async (world) => {
    world.restore(world.backup('eu'));
    world.resolve('eu');
    await rejoin(world.admin('eu'), { alone: false });
    return 'eu';
  },
};

test.each(Object.keys(moves))('a propagation ends after %s in its middle, without conflicts', (move) =>
  linkedScenario(async (world) => {
    for (const name of children) world.inherit('eu', name, 'pay/base');
    expect(world.setKey('eu', 'pay/base', '2')).toMatchObject({ dependents: { isPending: true } });
    await world.pass(2);
    const revisions = ['pay/base', ...children.slice(0, 99)].map((name) => liveIn(world.cluster('us'), name)!.modifyRevision);
    expect([new Set(revisions).size, world.value('us', children.at(-1)!)]).toEqual([1, 'db://1']);
    const home = await moves[move]!(world);
    world.resolve('eu');
    await world.heal();
    expect(new Set(children.map((name) => world.value('ap', name)))).toEqual(new Set(['db://2']));
    expect(liveIn(world.cluster(home), 'pay/a')!.version).toBe(2);
    expect(world.conflicts('eu')).toEqual([]);
  })(),
);

test(
  'a frozen environment and its alarm move with the home',
  linkedScenario(async (world) => {
    const state = (region: string): unknown => [
      ...world.names(region, frozen),
      ...readIntegrity(world.cluster(region).first.tables).alarms.map(({ kind }) => kind),
    ];
    world.write('eu', [grantOf('pay/base', [])]);
    world.setKey('eu', 'pay/base', '2');
    for (const [from, to] of [
      ['eu', 'us'],
      ['us', 'ap'],
    ] as const) {
      await world.move(from, to);
      await world.rest();
      expect([state(from), state(to), world.value(to, 'pay/a')]).toEqual([[], ['pay/a', 'frozen'], 'db://1']);
      expect(marks(world)).toEqual([true, true, true]);
    }
    world.write('ap', [grantOf('pay/base')]);
    expect(world.value('ap', 'pay/a')).toBe('db://2');
    await world.rest();
    expect(marks(world)).toEqual([false, false, false]);
  }),
);

test(
  'links arrive through a relay, and the new home propagates at once',
  linkedScenario(async (world) => {
    world.links.isolate('eu', ['us']);
    world.inherit('eu', 'pay/b', 'pay/base');
    await world.pass(1);
    world.links.isolate('eu');
    await world.force('us');
    world.setKey('us', 'pay/base', '2');
    expect(world.value('us', 'pay/b')).toBe('db://2');
  }),
);

test(
  'the comparison repairs a copy that has lost its links, and a deleted copy leaves no index',
  linkedScenario(async (world) => {
    damage(world, 'us', 'pay/a', 'whole');
    await world.pass(400);
    expect(world.value('us', 'pay/a')).toBe('db://1');
    await world.place('eu', { copies: [] });
    await world.rest();
    expect(world.cluster('us').first.tables.size('links')).toBe(0);
  }),
);

test(
  'a placement cannot cut or share links',
  linkedScenario(async (world) => {
    world.createBase('eu', 'shop/bases/a');
    world.inherit('eu', 'shop/apps/a', 'shop/bases/a');
    for (const prefix of ['shop/apps/', 'shop/bases/'])
      await expect(world.place('eu', { prefix })).rejects.toThrow(
        `shop/apps/a depends on shop/bases/a, and a link cannot cross the border of ${prefix}`,
      );
    await expect(world.place('eu', { ...shop, isHomeHashed: true })).rejects.toThrow('two slots of shop/');
    await expect(world.place('eu', { ...shop, merge: 'any' })).rejects.toThrow('shop/apps/a has links');
    await world.place('eu', shop);
  }),
);

test(
  'a link that races with a placement is frozen until the placement is removed',
  linkedScenario(async (world) => {
    world.createBase('eu', 'shop/base');
    world.on('reserve', () => world.inherit('eu', 'local', 'shop/base'));
    await world.place('eu', shop);
    await world.rest();
    expect(world.names('eu', frozen)).toEqual(['local']);
    world.setKey('eu', 'shop/base', '2');
    await removePlacement(world.admin('eu'), { ...pay, ...shop });
    await world.rest();
    expect([world.names('eu', frozen), world.value('eu', 'local')]).toEqual([[], 'db://2']);
  }),
);

test(
  'a shared placement refuses links from its reservation on, and merges an expiry',
  linkedScenario(async (world) => {
    const results: unknown[] = [];
    world.on('reserve', () => results.push(world.write('eu', [setOf('shop/a', 'A', '1'), grantOf('shop/a')])));
    await world.place('eu', { ...shop, merge: 'any' });
    expect(results).toMatchObject([{ refusal: { code: 'link-crosses-placement' } }]);
    for (const expireMs of [5, 0]) {
      world.write('eu', [setOf('shop/a', 'A', '1', { expireMs })]);
      await world.pass(5);
      expect(liveIn(world.cluster('us'), 'shop/a')!.variable('A')!.details?.expireMs ?? 0).toBe(expireMs);
    }
  }),
);
