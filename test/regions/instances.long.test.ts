import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';
import { OperatedRegions } from './admin/operated-regions.ts';
import { write } from './values.ts';

const names = Array.from({ length: 30 }, (_, at) => `shops/${at}`);
const allSent = { count: 1, behind: [], incomplete: [], otherRegions: ['ap', 'eu'] };
let regions: PlacedRegions;
let eu: Client;
let us: Client;
/** The names that us lacks, and whose home is eu. */
let far: string[];
let near: string;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us', 'ap']);
  eu = await connect(regions.all.get('eu').server.address, { followLeader: false });
  us = await connect(regions.all.get('us').server.address, { followLeader: false });
  await Promise.all(names.map((name) => write(eu, name, '1')));
  await regions.place('copied/');
  await new OperatedRegions(regions.all).run('eu', 'placement set shops/ --home hash --copies 1 --slots 6');
  const { environments } = await us.environments.batchGet(names);
  near = environments.find(({ home }) => home === undefined)!.name;
  far = environments.filter(({ home }) => home === 'eu').map(({ name }) => name);
});
afterAll(async () => {
  await Promise.all([eu.close(), us.close()]);
  await regions.close();
});

test('a copy lists its own instances, and a write at the copy waits for them', async () => {
  await write(eu, 'copied/a', '1');
  const live = await us.live('copied/a').ready;
  await until(async () => (await us.instances.list('copied/a')).instances.some(({ subscribed }) => subscribed));
  expect((await us.environments.set('copied/a', { X: '2' }, { awaitSent: {} })).sent).toEqual(allSent);
  expect(await eu.instances.list('copied/a')).toMatchObject({ region: 'eu', instances: [] });
  const operated = new OperatedRegions(regions.all);
  expect(await operated.run('us', 'set copied/a X=3 --wait sent')).toContain(
    "Sent to 1 subscribed instance. Instances in the regions ap, eu were not checked: use 'env-cli instances ENVIRONMENT' with their contexts.",
  );
  expect(await operated.run('eu', 'instances copied/a')).toContain('Instances in the regions ap, us were not checked');
  expect(await eu.instances.list('local')).not.toHaveProperty('otherRegions');
  await live.close();
});

test('a read that goes to the home has the host of its client in the called region, and no host at the home', async () => {
  const [one, other] = far as [string, string];
  await us.environments.get(one, { view: 'full' });
  await us.environments.batchGet([other, 'local'], { view: 'full' });
  for (const name of [one, other]) {
    const { modifyRevision: revision } = (await eu.environments.get(name)).environment;
    expect(await us.instances.list(name)).toMatchObject({ revision, instances: [{ host: '127.0.0.1', revision }] });
    expect((await eu.instances.list(name)).instances).toMatchObject([
      { principal: 'unauthenticated via us', host: '', revision },
    ]);
  }
});

test('a watch over several regions is subscribed to near and far environments', async () => {
  const watch = us.environments.watch({ prefix: 'shops/', view: 'full' });
  await watch.started;
  for (const name of [far[2]!, near])
    expect((await us.environments.set(name, { X: '2' }, { awaitSent: {} })).sent).toEqual(allSent);
  await watch.return();
  await until(async () => (await us.instances.list(far[2]!)).instances.length === 0);
});
