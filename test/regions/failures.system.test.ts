import assert from 'node:assert/strict';

import { EnvCliError } from '@env-cli/client';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { buildPorcupine } from '../consensus/faults/porcupine.ts';
import { describeWhere } from '../support/capability.ts';
import { hashDifferences, settled } from '../support/equality.ts';
import { isFullRun } from '../support/full-run.ts';
import { LocalFederation } from './federation.ts';
import { RegionLoad } from './region-load.ts';
import { arrived, write } from './values.ts';

const testMsMax = 600_000;
const roundCount = isFullRun ? 2 : 1;
const porcupine = await buildPorcupine();
let federation: LocalFederation;

beforeAll(async () => {
  federation = await LocalFederation.start({
    regions: ['eu', 'us'],
    memberCount: 3,
    delayMs: () => 50,
    cluster: () => ({ shortLived: true }),
  });
  for (const prefix of ['killed/', 'forced/']) {
    await federation.client('eu').regions.setPlacement(prefix);
    await federation.settled(prefix, 'eu');
  }
}, testMsMax);

afterEach(() => assert.equal(federation.faults().join('\n'), ''));
afterAll(() => federation.close());

describeWhere('regions of three members', typeof porcupine === 'string' ? null : porcupine.missing, () => {
  test(
    'writes and strong reads in all regions are linearizable while leaders are killed and the home moves',
    async () => {
      const load = new RegionLoad(federation, 'killed/');
      try {
        for (let round = 0; round < roundCount; round++) {
          const nextHome = round % 2 === 0 ? 'us' : 'eu';
          for (const region of federation.names) {
            await load.progressed(20);
            await federation.killLeader(region);
            await load.progressed(20);
            await federation.restart(region);
          }
          await federation.client(nextHome).regions.movePlacement('killed/', nextHome);
        }
        await load.progressed(20);
      } finally {
        await load.stop();
      }
      // The SDK repeats all other calls. A move ends the session of a write whose response was lost.
      expect(load.failures.filter((reason) => reason !== 'OUTCOME_UNKNOWN')).toEqual([]);
      for (const region of federation.names) {
        expect(await load.violations(region, porcupine as string)).toEqual([]);
        expect(hashDifferences(await settled(federation.cluster(region)))).toEqual([]);
      }
    },
    testMsMax,
  );
});

test(
  'after a forced move from a home that is alive and cut off, each acknowledged write is there or listed',
  async () => {
    const [eu, us] = [federation.client('eu'), federation.client('us')];
    const acknowledged: string[] = [];
    const unknown = new Set<string>();
    const writeAll = async (region: string, phase: string): Promise<void> => {
      for (let count = 0; count < 30; count++) {
        const name = `forced/${phase}-${count}`;
        try {
          await write(federation.client(region), name, name);
          acknowledged.push(name);
        } catch (error) {
          // A session ends when the home moves, and a write that is repeated at that moment has no known outcome.
          if (!(phase.startsWith('healing') && error instanceof EnvCliError && error.outcomeUnknown))
            throw new Error(`${name} failed`, { cause: error });
          unknown.add(name);
        }
      }
    };
    await writeAll('us', 'copied');
    await writeAll('eu', 'on-the-way');
    federation.cut('eu');
    await Promise.all([writeAll('eu', 'cut'), us.regions.movePlacement('forced/', 'us', { force: 'eu is lost' })]);
    await Promise.all([writeAll('eu', 'old-home'), writeAll('us', 'new-home')]);
    federation.heal();
    const hasLearned = async (): Promise<boolean> =>
      (await eu.regions.placements()).placements.some(({ prefix, home }) => prefix === 'forced/' && home === 'us');
    for (let round = 0; !(await hasLearned()); round++) await writeAll('eu', `healing-${round}`);
    await federation.settled('forced/', 'us');
    await write(eu, 'forced/last', 'forced/last');
    await arrived(eu, 'forced/last', 'forced/last');

    const [present, copied, listed]: [string[], string[], string[]] = [[], [], []];
    for await (const { name } of us.environments.list({ prefix: 'forced/' })) present.push(name);
    for await (const { name } of eu.environments.list({ prefix: 'forced/', consistency: 'eventual' })) copied.push(name);
    for await (const { name } of eu.regions.conflicts.list()) listed.push(name);
    expect([...present, ...listed].filter((name) => !unknown.has(name)).toSorted()).toEqual(
      [...acknowledged, 'forced/last'].toSorted(),
    );
    expect(copied).toEqual(present);
    expect(listed.filter((name) => /copied|new-home/.test(name))).toEqual([]);

    await eu.regions.conflicts.take({ name: 'forced/old-home-0' });
    await arrived(us, 'forced/old-home-0', 'forced/old-home-0');
  },
  testMsMax,
);
