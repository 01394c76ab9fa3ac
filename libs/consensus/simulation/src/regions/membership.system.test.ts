import { moveHome, RegionError, removeRegion } from '@env-cli/federation';
import { expect, test } from '@jest/globals';

import { namespace } from './commands.ts';
import { scenario } from './scenario.ts';

const hidden = { namespace, prefix: 'hid/', stay: ['ap', 'us'], outside: 'hide' } as const;

test.each(['responds', 'is lost'])('the home of a hidden placement cannot be removed if it %s', (state) =>
  scenario(async (world) => {
    await world.place('ap', hidden);
    await world.rest();
    if (state === 'is lost') world.links.isolate('ap');
    await expect(removeRegion(world.admin('eu'), 'ap')).rejects.toMatchObject({
      code: 'not-ready',
      message:
        'the region ap is the home of a placement that is hidden from this region. Run the command in a region with the jurisdiction ap or us',
    });
    await world.heal();
    await moveHome(world.admin('ap'), hidden, 'us');
    await removeRegion(world.admin('eu'), 'ap');
  })(),
);

test(
  'a region cannot be removed if only a third one has heard of its new placement',
  scenario(async (world) => {
    world.links.isolate('eu');
    await world.place('ap', { prefix: 'new/', force: true });
    await world.pass(2);
    world.links.heal();
    world.links.isolate('ap');
    await expect(removeRegion(world.admin('eu'), 'ap')).rejects.toThrow('ap is the home of new/');
  }),
);

test(
  'a forced move is refused if only the first member that it asks has lost its cluster',
  scenario(async (world) => {
    const call = world.links.call.bind(world.links);
    world.links.call = (from, to, method, ...rest) => {
      if (method !== 'state' || to.name !== 'eu') return call(from, to, method, ...rest);
      world.links.call = call;
      throw new RegionError('unavailable', 'the member has no leader');
    };
    await expect(world.force('us')).rejects.toThrow('the region eu, responds');
  }),
);

test(
  'equal settings change nothing, although the state sorts their keys',
  scenario(async (world) => {
    const place = async (): Promise<number> => {
      await world.place('eu', { delays: [{ region: 'us', ms: 1_000 }] });
      return world.cluster('eu').federation!.placements[0]!.settings.stamp;
    };
    const stamp = await place();
    expect(await place()).toBe(stamp);
  }),
);
