import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { LocalFederation } from '../regions/federation.ts';
import { arrived, write } from '../regions/values.ts';
import { bundledMember, smallFiles } from '../support/cluster.ts';
import { createLinkedData, linkedDataOf } from './linked-data.ts';
import { waitMs } from './mixed-cluster.ts';
import { clientOf, levelOf, releasedBuilds, serverOf } from './packed-build.ts';

jest.setTimeout(600_000);

const regions = ['eu', 'us'];
const small = { shortLived: true, flags: [], env: smallFiles };
const firstLevelWithRegions = 4;

const dataOf = (clients: readonly Client[]) => Promise.all(clients.map((client) => linkedDataOf(client)));

// The tests continue with the state of the previous ones.
describe.each(releasedBuilds().filter((build) => levelOf(build) >= firstLevelWithRegions))('two regions of %s', (build) => {
  let federation: LocalFederation;
  let before: Awaited<ReturnType<typeof linkedDataOf>>[];
  const backup = (): string => join(federation.directory, 'eu.backup');

  beforeAll(async () => {
    let program = serverOf(build);
    federation = closedAtEnd(await LocalFederation.start({ regions, cluster: () => ({ ...small, program: () => program }) }));
    const earlierIn = (name: string): Promise<Client> => clientOf(build, federation.cluster(name).addresses);
    const earlier = [await earlierIn('eu'), await earlierIn('us')] as const;
    await createLinkedData(federation, earlier);
    before = await dataOf(earlier);
    await writeFile(backup(), await earlier[0].cluster.backup());
    await Promise.all(regions.map((name) => federation.kill(name)));
    program = bundledMember;
    await Promise.all(regions.map((name) => federation.restart(name)));
  });

  test('after a crash, this version has the links, the schema, the placement and the conflict of both regions', async () => {
    expect(before[0]).toMatchObject({
      values: { 'shop/app': { DB: 'localhost:5432', KEY: 'a/b', URL: 'x:a%2Fb' }, 'shop/frozen': { OLD: 'kept' } },
      schemas: [{ name: 'shop' }],
      placements: [{ prefix: 'shop/', home: 'eu' }],
      conflicts: [[{ after: { value: 'lost' } }]],
    });
    expect(await dataOf(regions.map((name) => federation.client(name)))).toMatchObject(before);
  });

  test('the copy follows again and can become the home, and the stored links and schema apply to new writes', async () => {
    const [eu, us] = [federation.client('eu'), federation.client('us')];
    await write(eu, 'shop/later', 'followed');
    await arrived(us, 'shop/later', 'followed');
    await eventually('the move begins', () => eu.regions.movePlacement('shop/', 'us'), waitMs);
    await federation.settled('shop/', 'us');
    await us.environments.set('shop/base', { DB: 'localhost:5433', KEY: 'c/d' });
    expect((await linkedDataOf(eu)).values['shop/app']).toMatchObject({ DB: 'localhost:5433', URL: 'x:c%2Fd' });
    await expect(us.environments.set('shop/app', { POOL: 'many' })).rejects.toThrow(/schema/);
    expect(federation.faults()).toEqual([]);
  });

  test('the backup of a region has equal data in a drill', async () => {
    await Promise.all(regions.map((name) => federation.kill(name)));
    const keyFlag = `--master-key-file=${federation.cluster('eu').masterKeyFile}`;
    const flags = federation.flagsOf('eu', 1);
    const { admin, client, restore } = await useCluster({ masterKeyFlags: () => [keyFlag], flags, starts: false });
    expect(await admin.output(['backup', 'verify', backup(), keyFlag])).toContain('opens all');
    await restore(backup(), '--drill', keyFlag, ...flags);
    await client.regions.rejoin({ alone: true });
    expect(await linkedDataOf(client)).toMatchObject(before[0]!);
  });
});

test('the data of the last release without regions gets a copy in another region', async () => {
  const build = 'level-3-d3131d3';
  let isUpgraded = false;
  const eu = {
    program: () => (isUpgraded ? bundledMember : serverOf(build)),
    memberFlags: (id: number): string[] => (isUpgraded ? federation.flagsOf('eu', id) : []),
  };
  const federation: LocalFederation = closedAtEnd(
    await LocalFederation.create({ regions, cluster: (name) => ({ ...small, ...(name === 'eu' && eu) }) }),
  );
  await federation.restart('eu');
  const earlier = await clientOf(build, federation.cluster('eu').addresses);
  await earlier.environments.create('shop/prod', { variables: { KEY: { value: 'hush', secret: true } } });
  await federation.kill('eu');
  isUpgraded = true;
  await Promise.all(regions.map((name) => federation.restart(name)));
  await federation.federate();
  await federation.client('eu').regions.setPlacement('shop/');
  await arrived(federation.client('us'), 'shop/prod', 'hush');
  expect(federation.faults()).toEqual([]);
});
