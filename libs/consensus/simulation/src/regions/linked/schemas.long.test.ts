import { adoptPlacement, rejoin, removePlacement } from '@env-cli/federation';
import { placedAt } from '@env-cli/regions';
import { expect, test } from '@jest/globals';

import { namespace } from '../commands.ts';
import { pay } from '../scenario.ts';
import { linkedScenario } from './linked-world.ts';

const violation = { refusal: { code: 'schema-violation' } };
const shop = { namespace, prefix: 'shop/' };

test.each([1, 2, 3])('a new home begins with the last schema of the old one (seed %i)', (seed) =>
  linkedScenario(async (world) => {
    const scopes: string[] = [];
    const define = (): void => {
      const scope = `pay/s${1000 + scopes.length}`;
      if (world.putSchema('eu', scope.slice(4), scope).kind !== 'applied') return;
      scopes.push(scope);
      world.scheduler.after(10, define);
    };
    define();
    await world.move('eu', 'us');
    expect(world.schemas('us')).toEqual(scopes);
    expect(world.set('us', scopes.at(-1)!, '1')).toMatchObject(violation);
    world.deleteSchema('us', 's1000', 'pay/s1000');
    await world.rest();
    expect(world.schemas('eu')).toEqual(scopes.slice(1));
  }, seed)(),
);

test(
  'a forced move takes the schemas of another copy, and the old home follows',
  linkedScenario(async (world) => {
    world.links.isolate('eu', ['us']);
    world.putSchema('eu', 'seen', 'pay/x');
    await world.pass(1);
    world.links.isolate('eu');
    world.putSchema('eu', 'lost', 'pay/y');
    await world.force('us');
    expect(world.set('us', 'pay/x', '1')).toMatchObject(violation);
    await world.heal();
    expect(world.schemas('eu')).toEqual(['pay/x']);
  }),
);

test(
  'a restored home gets the schemas that are newer than its backup',
  linkedScenario(async (world) => {
    const backup = world.backup('eu');
    world.putSchema('eu', 'new', 'pay/x');
    await world.rest();
    world.restore(backup);
    await rejoin(world.admin('eu'), { alone: false });
    expect(world.set('eu', 'pay/x', '1')).toMatchObject(violation);
  }),
);

test(
  'a copy keeps its own schema of the same name, and deletes only the copied one',
  linkedScenario(async (world) => {
    world.putSchema('us', 'same', 'local/');
    world.putSchema('eu', 'same', 'pay/');
    expect(world.putSchema('eu', 'same', 'local/')).toMatchObject({ refusal: { field: 'policy.name' } });
    await world.rest();
    expect(world.schemas('us')).toEqual(['local/', 'pay/']);
    expect(world.deleteSchema('us', 'same', 'pay/')).toMatchObject({ refusal: { code: 'not-home' } });
    await removePlacement(world.admin('eu'), pay);
    await world.rest();
    expect([world.schemas('eu'), world.schemas('us')]).toEqual([['pay/'], ['local/']]);
  }),
);

test(
  'a schema from before a spread placement holds at the homes of all slots',
  linkedScenario(async (world) => {
    world.putSchema('eu', 'shop', 'shop/');
    await world.place('eu', { ...shop, isHomeHashed: true, copyCount: 1, slotCount: 3 });
    await world.rest();
    const homes = new Map(
      'abcdefghij'
        .split('')
        .map((name) => [
          placedAt(world.cluster('eu').federation!, namespace, `shop/${name}`)!.placement.tenure.homeName,
          `shop/${name}`,
        ]),
    );
    expect([...homes].map(([home, name]) => world.set(home, name, '1'))).toMatchObject([violation, violation, violation]);
  }),
);

test(
  'no schema is wider than a placement, within a shared one, or beside those of the home',
  linkedScenario(async (world) => {
    expect(world.putSchema('us', 'all', '')).toMatchObject({
      refusal: { problem: expect.stringContaining('wider than the placement pay/') },
    });
    await world.place('eu', { prefix: 'flags/', merge: 'any' });
    expect(world.putSchema('eu', 'flags', 'flags/a')).toMatchObject({
      refusal: { problem: expect.stringContaining('shared placement') },
    });
    world.putSchema('eu', 'shop', 'shop/');
    await expect(world.place('eu', { prefix: 'shop/eu/' })).rejects.toThrow('is wider than the placement');
    await expect(world.place('eu', { ...shop, merge: 'any' })).rejects.toThrow('cannot hold in a shared placement');
    await expect(world.place('us', shop)).rejects.toMatchObject({ code: 'names-exist' });
    await world.place('us', { ...shop, force: true });
    await world.pass(3);
    await expect(adoptPlacement(world.admin('eu'), shop)).rejects.toThrow('belongs to this region');
  }),
);
