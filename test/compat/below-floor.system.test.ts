import { eventually } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { LocalFederation } from '../regions/federation.ts';
import { arrived, read, write } from '../regions/values.ts';
import { bundledMember, smallFiles } from '../support/cluster.ts';
import { waitMs } from './mixed-cluster.ts';
import { clientOf, serverOf } from './packed-build.ts';

jest.setTimeout(600_000);

const build = 'level-7-7b047ee';

test('a member refuses members of 0.7.0 and names the way, serves nothing, and can return to 0.7.0', async () => {
  let programOfFirst = serverOf(build);
  const { addresses, processes } = await useCluster({
    members: 3,
    program: (id) => (id === 1 ? programOfFirst : serverOf(build)),
  });
  const earlier = await clientOf(build, addresses);
  await write(earlier, 'a', 'before');

  await processes.end(1, 'SIGTERM');
  programOfFirst = bundledMember;
  const first = processes.startMember(1);
  const refusal = /member [23] supports feature level 7, .*stop all members, and start all of them with the newer version/;
  await eventually('the refusal is in the log', () => refusal.test(first.log), waitMs);
  await write(earlier, 'a', 'without the first member');
  expect(await processes.isReady(1)).toBe(false);

  await processes.end(1, 'SIGTERM');
  programOfFirst = serverOf(build);
  await processes.startStopped();
  expect(await read(await clientOf(build, first.apiAddress, { followLeader: false }), 'a')).toBe('without the first member');
});

test('a region refuses a region of 0.7.0 and names the way, and their copy continues after its upgrade', async () => {
  const upgraded = new Set<string>();
  const federation = closedAtEnd(
    await LocalFederation.start({
      regions: ['eu', 'us'],
      cluster: (name) => ({
        shortLived: true,
        flags: [],
        env: smallFiles,
        program: () => (upgraded.has(name) ? bundledMember : serverOf(build)),
      }),
    }),
  );
  const upgrade = async (name: string): Promise<void> => {
    await federation.cluster(name).end(1, 'SIGTERM');
    upgraded.add(name);
    await federation.restart(name);
  };
  const [eu, us] = [federation.client('eu'), federation.client('us')];
  await write(eu, 'shop/prod', 'before');
  await eu.regions.setPlacement('shop/');
  await federation.settled('shop/', 'eu');

  await upgrade('eu');
  await write(eu, 'shop/prod', 'later');
  await expect(eu.regions.movePlacement('shop/', 'us')).rejects.toThrow(
    /the region us has feature level 7, .*Upgrade that region/,
  );
  expect(await read(us, 'shop/prod', 'eventual')).toBe('before');

  await upgrade('us');
  await arrived(us, 'shop/prod', 'later');
});
