import { featureLevelMax } from '@env-cli/environments';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { serverOf } from '../../compat/packed-build.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { all } from '../../support/all-items.ts';
import { bundledMember } from '../../support/cluster.ts';

const waitMs = 120_000;
let programOfUs: string;
let federation: LocalFederation;

beforeAll(async () => {
  programOfUs = serverOf('level-5-5b21c1f');
  federation = await LocalFederation.start({
    regions: ['eu', 'us'],
    cluster: (name) => ({ program: () => (name === 'us' ? programOfUs : bundledMember), flags: ['--level-raise-after=1d'] }),
  });
});
afterAll(() => federation?.close());

test('self-approval with an exempt rotator reaches no region of 0.5.0, by a copy or a move, until its upgrade', async () => {
  const [eu, us] = [federation.client('eu'), federation.client('us')];
  const protect = (scope: string, exempt: string[]) => eu.protections.put([{ scope, selfApproval: true, exempt }]);
  const refusal = /the region us has a copy of .* and feature level 5, .* Upgrade it to level 6/;
  await eu.regions.setPlacement('copied/');
  await federation.settled('copied/', 'eu');
  await expect(protect('copied/db', ['rotator'])).rejects.toThrow(refusal);
  expect((await protect('copied/db', [])).regionsBehind).toEqual([]);

  // The protection is older than this copy.
  await eu.environments.create('moved/db');
  await protect('moved/db', ['rotator']);
  await eu.regions.setPlacement('moved/');
  await expect(eu.regions.movePlacement('moved/', 'us')).rejects.toThrow(refusal);

  await federation.cluster('us').end(1, 'SIGTERM');
  programOfUs = bundledMember;
  await federation.restart('us');
  await eventually('us has the new level', () => us.cluster.raiseLevel(featureLevelMax), waitMs);
  await protect('copied/db', ['rotator']);
  await federation.settled('moved/', 'eu');
  await eventually('the move begins', () => eu.regions.movePlacement('moved/', 'us'), waitMs);
  await federation.settled('moved/', 'us');
  expect(await all(us.protections.list({ environment: 'moved/db' }))).toMatchObject([
    { selfApproval: true, exempt: ['rotator'] },
  ]);
  expect(federation.faults()).toEqual([]);
}, 600_000);
