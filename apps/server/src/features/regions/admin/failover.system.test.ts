import { randomBytes } from 'node:crypto';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { directoryFor, hasAutomaticFailover, learn, ownRegion, placedAt } from '@env-cli/regions';
import { Cluster, Regions } from '@env-cli/wire';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { FakeMember } from '../../../testing/fake-member.ts';
import { locatedVoters } from '../../../testing/located-voters.ts';
import { PlacedRegions } from '../../../testing/placed-regions.ts';

const bounds = { deadlineMs: 30_000 };
const usualSites = { eu: 'a b c', us: 'd', ap: 'e f g' };
const sites = { ...usualSites };
let regions: PlacedRegions;

beforeAll(async () => {
  regions = await PlacedRegions.start(Object.keys(sites), (name) => {
    const member = FakeMember.alone({}, undefined, new Uint8Array(randomBytes(16)));
    const view = member.view.bind(member);
    member.view = () => ({ ...view(), members: locatedVoters(sites[name as keyof typeof sites]) });
    return { member };
  });
});
afterEach(() => {
  Object.assign(sites, usualSites);
  regions.heal();
});
afterAll(() => regions.close());

async function set(at: string, request: MessageInitShape<typeof Regions.method.setPlacement.input>): Promise<string> {
  return (await regions.all.get(at).client.call(Regions, 'setPlacement', request, bounds)).placement!.failover;
}

async function statusOf(at: string, prefix: string): Promise<[state: string | undefined, hasAlarm: boolean]> {
  const { placements, alarms } = await regions.all.get(at).client.call(Regions, 'status', { prefix }, bounds);
  return [placements[0]!.failover?.state, alarms.some(({ kind }) => kind === 'failover-ended')];
}

async function federationOf(name: string) {
  return (await regions.all.get(name).region.local.federation('any'))!;
}

function force(prefix: string, to: string): Promise<unknown> {
  return regions.all.get(to).client.call(Regions, 'movePlacement', { prefix, to, forceReason: 'lost' }, bounds);
}

test.each([
  [{ home: 'us', force: true }, 'us cannot provide automatic failover for no/: it has fewer than three voters'],
  [{ shared: true }, 'needs no failover'],
  [{ hashedHome: true }, 'spread by hash'],
  [{ failover: 'auto' }, 'must be automatic or manual'],
])('automatic failover with %j is refused, and creates no placement', async (request, message) => {
  await expect(set('eu', { prefix: 'no/', failover: 'automatic', ...request })).rejects.toThrow(message);
  for (const name of Object.keys(sites)) expect(placedAt(await federationOf(name), 'default', 'no/')).toBeNull();
});

test('automatic failover stays through other changes, and its state and alarm follow the sites of the home', async () => {
  const prefix = 'kept/';
  expect(await set('us', { prefix, home: 'eu', failover: 'automatic' })).toBe('automatic');
  expect(await statusOf('us', prefix)).toEqual(['ready', false]);
  sites.eu = 'a b -c';
  expect(await statusOf('us', prefix)).toEqual(['interrupted', false]);
  await expect(set('us', { prefix, failover: 'automatic' })).rejects.toThrow('not connected: 3');
  expect(await set('ap', { prefix, home: 'eu', outside: 'forward' })).toBe('automatic');
  sites.eu = 'a a b';
  for (const at of ['eu', 'us']) expect(await statusOf(at, prefix)).toEqual(['ended', true]);
  // Restarts and the operator wait only for the alarms of the cluster.
  expect((await regions.all.get('eu').client.call(Cluster, 'status', {})).alarms).toEqual([]);
  sites.eu = 'a b c';
  expect(await statusOf('us', prefix)).toEqual(['ready', false]);
  expect(await set('us', { prefix, failover: 'manual' })).toBe('');
  expect(await statusOf('us', prefix)).toEqual([undefined, false]);
});

test('a spread placement has automatic failover only with one home', async () => {
  await set('eu', { prefix: 'spread/', copyCount: 2, slotCount: 2, failover: 'automatic' });
  expect(await statusOf('eu', 'spread/')).toEqual(['ready', false]);
  await expect(set('eu', { prefix: 'spread/', hashedHome: true })).rejects.toThrow('--failover manual');
});

test('a planned move needs a target that survives the loss of a site, and a forced one raises the alarm', async () => {
  await regions.place('moved/', { failover: 'automatic' });
  await expect(regions.move('moved/', 'eu', 'us')).rejects.toThrow('us cannot provide: it has fewer than three voters');
  sites.us = 'd/1 d/2 d/3';
  await regions.move('moved/', 'eu', 'us');
  sites.eu = 'a';
  regions.all.cut('us');
  expect(await statusOf('eu', 'moved/')).toEqual(['unknown', false]);
  await force('moved/', 'eu');
  expect(await statusOf('eu', 'moved/')).toEqual(['ended', true]);
});

test.each([
  ['automatic', 'manual'],
  ['manual', 'automatic'],
] as const)('a change from %s to %s arrives although another region has passed the settings on without it', async (from, to) => {
  const prefix = `${from}/`;
  await regions.place(prefix, { failover: from });
  const before = await federationOf('us');
  await set('eu', { prefix, failover: to });
  const home = await federationOf('eu');
  const directory = directoryFor(home, ownRegion(before));
  const relayed = learn(
    before,
    {
      ...directory,
      placements: directory.placements.map(({ settings: { failover: _failover, ...settings }, ...rest }) => ({
        ...rest,
        settings,
      })),
    },
    ownRegion(await federationOf('ap')),
  );
  const after = learn(relayed, directory, ownRegion(home));
  expect(hasAutomaticFailover(placedAt(after, 'default', prefix)!.placement.settings)).toBe(to === 'automatic');
  expect(learn(after, directoryFor(relayed, ownRegion(before)), ownRegion(home))).toBe(after);
});
