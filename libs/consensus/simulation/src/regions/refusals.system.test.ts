import { expect, test } from '@jest/globals';
import {
  addRegion,
  adoptPlacement,
  catchUp,
  type RegionErrorCode,
  rejoin,
  removePlacement,
  removeRegion,
} from '@env-cli/federation';
import { directoryFor, regionLimits } from '@env-cli/regions';

import { pay, type Scenario, scenario } from './scenario.ts';

type Step = (world: Scenario) => unknown;
/** The code, a part of the message, the request, and the steps before it. */
type Case = readonly [RegionErrorCode, string, Step, ...Step[]];

const shop = { ...pay, prefix: 'shop/' };
const wait: Step = (world) => world.pass(2);
const startSa: Step = (world) => world.start('sa');
const ownNamesInSa: Step[] = [startSa, (world) => world.set('sa', 'pay/b', 'own')];
const blockedSa: Step[] = [...ownNamesInSa, (world) => world.add('eu', 'sa', true), wait];
const cutUs: Step = (world) => world.links.isolate('us');
const noCopies: Step[] = [(world) => world.place('eu', { copies: [] }), wait];
const stayInEu: Step[] = [(world) => world.place('eu', { stay: ['eu'] }), wait];
const fillUs: Step = (world) => (world.cluster('us').isFull = true);
const write: Step = (world) => world.set('eu', 'pay/a', '2');
const addSa: Step = (world) => world.add('eu', 'sa');
const moveToUs: Step = (world) => world.move('eu', 'us');
const forceUs: Step = (world) => world.force('us');
const placeShop: Step = (world) => world.place('eu', shop);

/** Gives eu more records, without the cost of their clusters and copies. */
function crowd({ regions = 0, placements = 0, isRemoved = false }): Step {
  return (world) => {
    const eu = world.cluster('eu');
    const known = directoryFor(eu.federation!, eu.identity);
    const directory = {
      regions: Array.from({ length: regions }, (_, at) => ({ ...known.regions[0]!, name: `r${at}`, number: at + 1, isRemoved })),
      placements: Array.from({ length: placements }, (_, id) => ({ ...known.placements[0]!, id })),
    };
    eu.commit({ kind: 'change-regions', event: { kind: 'learn', directory, sender: eu.identity } });
    world.links.isolate('eu');
  };
}

const cases: readonly Case[] = [
  ['invalid', 'is not the name of a region', (world) => world.add('eu', 'South')],
  ['invalid', 'eu is this region. Name another one', (world) => world.add('eu', 'eu')],
  [
    'unreached',
    'the connection broke',
    (world) => addRegion(world.admin('sa'), { name: 'eu', addresses: ['wrong:1'], force: false }),
    startSa,
  ],
  ['not-ready', 'belongs to another federation', (world) => world.add('sa', 'eu'), startSa],
  ['names-exist', 'sa has environments of its own', addSa, ...ownNamesInSa],
  ['not-ready', 'another cluster with the name us', (world) => world.add('eu', 'us'), (world) => world.start('us')],
  ['invalid', 'at most 16 regions', addSa, crowd({ regions: regionLimits.regionsMax - 3 })],
  ['invalid', 'at most 256 names of regions', addSa, crowd({ regions: regionLimits.knownRegionsMax - 3, isRemoved: true })],
  ['unknown-region', 'has no region sa', (world) => removeRegion(world.admin('eu'), 'sa')],
  ['invalid', 'Run the command in a region that stays', (world) => removeRegion(world.admin('us'), 'us')],
  ['not-ready', 'eu is the home of pay/', (world) => removeRegion(world.admin('us'), 'eu')],
  ['not-ready', 'was not restored', (world) => rejoin(world.admin('eu'), { alone: true })],

  ['not-ready', 'belongs to no federation', (world) => world.place('sa'), startSa],
  ['invalid', 'is not the name of a namespace', (world) => world.place('eu', { namespace: 'No' })],
  ['invalid', 'end with /', (world) => world.place('eu', { prefix: 'shop' })],
  ['overlap', 'overlaps the placement pay/', (world) => world.place('us', { prefix: 'pay/cards/' })],
  ['invalid', 'at most 1024 placements', placeShop, crowd({ placements: regionLimits.placementsMax - 1 })],
  ['names-exist', 'us has environments of its own', placeShop, (world) => world.set('us', 'shop/a', 'own')],
  ['unreached', 'cannot check whether the region us', placeShop, cutUs],
  ['not-home', 'the home of pay/ is the region eu', (world) => world.place('us', { copies: [] })],
  ['not-home', 'is the region eu', (world) => removePlacement(world.admin('us'), pay)],
  ['unknown-placement', 'there is no placement shop/', (world) => catchUp(world.admin('eu'), shop)],
  ['invalid', 'at most 16 jurisdictions', (world) => world.place('eu', { stay: 'abcdefghijklmnopq'.split('') })],
  ['residency', 'has the jurisdiction mars', (world) => world.place('eu', { stay: ['mars'] })],
  ['residency', 'Choose a home in that jurisdiction', (world) => world.place('eu', { stay: ['us'] })],
  ['residency', 'Remove it from the copies', (world) => world.place('eu', { stay: ['eu'], copies: ['us'] })],
  ['invalid', 'Only a copy can follow with a delay', (world) => world.place('eu', { delays: [{ region: 'eu', ms: 1 }] })],
  ['invalid', 'at most 24 hours', (world) => world.place('eu', { delays: [{ region: 'us', ms: regionLimits.delayMsMax + 1 }] })],

  ['not-ready', 'no environments of the region us block', (world) => adoptPlacement(world.admin('us'), pay)],
  ['not-ready', 'sa gets no copy', (world) => adoptPlacement(world.admin('sa'), pay), ...noCopies, ...blockedSa],
  [
    'overlap',
    'overlaps another placement',
    (world) => adoptPlacement(world.admin('us'), shop),
    cutUs,
    (world) => world.place('eu', { ...shop, force: true }),
    (world) => world.place('us', { prefix: 'shop/cards/', force: true }),
    (world) => world.heal(),
  ],

  ['not-home', 'Run the command there', (world) => world.move('ap', 'us')],
  ['residency', 'must stay in eu', moveToUs, ...stayInEu],
  ['not-ready', 'us has no copy', moveToUs, ...noCopies],
  ['not-ready', 'follows with a delay', moveToUs, (world) => world.place('eu', { delays: [{ region: 'us', ms: 1 }] }), wait],
  ['unreached', '', moveToUs, cutUs],
  ['not-ready', 'is blocked by names', (world) => world.move('eu', 'sa'), ...blockedSa],
  ['not-ready', 'is not complete', moveToUs, ...noCopies, fillUs, (world) => world.place('eu', { copies: 'all' }), wait],
  [
    'not-ready',
    'is too far behind',
    (world) => world.move('ap', 'us'),
    (world) => (world.cluster('us').commitMsMax = 600_000),
    (world) => world.move('eu', 'ap'),
  ],
  ['not-ready', 'takes no changes (no-space)', moveToUs, fillUs, write, wait],

  ['not-ready', 'responds. Move it without --force', forceUs],
  ['residency', 'us lacks that jurisdiction', forceUs, ...stayInEu, cutUs],
  ['not-ready', 'us has no complete copy', forceUs, ...noCopies, cutUs],
  ['not-ready', 'sa cannot become the home', (world) => world.force('sa'), ...blockedSa, (world) => world.links.isolate('sa')],
  ['not-ready', 'does not arrive', forceUs, fillUs, write, wait, (world) => world.links.isolate('eu')],
];

for (const [code, text, request, ...steps] of cases) {
  test(
    `the refusal '${text || code}' changes no directory`,
    scenario(async (world) => {
      for (const step of steps) await step(world);
      const directories = (): string =>
        JSON.stringify(world.clusters.map(({ federation }) => [federation?.regions, federation?.placements]));
      const before = directories();
      await expect(request(world)).rejects.toMatchObject({ code, message: expect.stringContaining(text) });
      expect(directories()).toBe(before);
    }),
  );
}

test(
  'a region refuses a new placement while it deletes its copy of the removed one',
  scenario(async (world) => {
    const us = world.cluster('us');
    const dropping = new Promise<void>((resolve) =>
      world.observers.add(() => [...us.federation!.holdings.values()][0]!.kind === 'dropping' && resolve()),
    );
    await Promise.all([dropping.then(() => (us.commitMsMax = 600_000)), removePlacement(world.admin('eu'), pay)]);
    await expect(world.place('us')).rejects.toThrow('still deletes its copy');
  }),
);
