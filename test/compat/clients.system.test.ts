import { linksLevel } from '@env-cli/environments';
import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { all } from '../support/all-items.ts';
import { buildsWithClients, clientTests } from './client-tests.ts';
import { levelOf, releasedBuilds, serverOf } from './packed-build.ts';

describe.each(buildsWithClients)('the clients of %s with a current member', (build) => {
  clientTests(build, 'clients');
});

test.each(releasedBuilds().filter((build) => levelOf(build) < linksLevel))(
  'a member of %s executes no dry run, and stores no template, expiry or kept value wrongly',
  async (build) => {
    const { admin, client } = await useCluster({ program: () => serverOf(build) });
    await expect(client.environments.create('dry', { dryRun: true })).rejects.toMatchObject({ code: 'UNIMPLEMENTED' });
    expect(await all(client.environments.list())).toEqual([]);
    const { revision } = await client.environments.create('old', { variables: { A: '1' } });
    for (const A of [{ template: 'x' }, { value: '2', expireTime: new Date() }, { keepValue: true }] as const)
      await expect(client.environments.set('old', { A })).rejects.toMatchObject({ code: 'UNIMPLEMENTED' });
    for (const [condition, exitCode] of [
      [revision, 0],
      [revision + 1, 4],
    ] as const)
      await admin.run(`rollback old ${revision} --dry-run --if-revision ${condition}`, { exitCode });
  },
);
