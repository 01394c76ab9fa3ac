import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { keyHash } from '../clients/sdks/driver.ts';
import { Scene } from '../clients/sdks/scene.ts';
import { useSdkCluster } from '../clients/sdks/sdk-cluster.ts';
import { buildDrivers, sdksMissing } from '../clients/sdks/tools.ts';
import { describeWhere } from '../support/capability.ts';
import { bundledMember } from '../support/cluster.ts';
import { previousRelease as build, serverOf, unpackBuild } from './packed-build.ts';

describeWhere('released SDKs for Python and Go', sdksMissing, () => {
  test('the released SDKs follow a rolling upgrade, and read, write and follow at current members and through a current agent', async () => {
    const upgraded = new Set<number>();
    const cluster = await useSdkCluster({ members: 3, program: (id) => (upgraded.has(id) ? bundledMember : serverOf(build)) });
    const root = join(cluster.folder, build);
    unpackBuild(build, root);
    const scene = new Scene(cluster, await buildDrivers(root, root), build);
    const env = { PYTHONPATH: join(root, 'sdk/python/src') };
    const { environments, links } = cluster.client;
    await cluster.create(build);
    try {
      await scene.follow({ env });
      expect(scene.drivers.map(({ sdk }) => sdk.command.at(-1)?.startsWith(root))).toEqual([true, true]);
      for (const { id } of cluster.processes.members) {
        await cluster.processes.end(id, 'SIGTERM');
        await scene.delivers(`without member ${id}`);
        upgraded.add(id);
        await cluster.processes.startStopped();
      }
      await scene.delivers('1');
      await scene.returns({ level: '1', keyHash }, { env });
      await scene.returns({ level: '1', keyHash }, { env: { ...env, ...(await scene.startAgent()) } });
      await scene.returns({ reason: 'ACCESS_DENIED' }, { env, args: ['load', 'payroll'] });

      const write = { operations: [{ environment: build, set: { variables: [{ name: 'LEVEL', value: '2' }] } }] };
      const args = ['call', 'Environments/Write', JSON.stringify(write)];
      await scene.returns({ response: { header: {} } }, { args, env: { ...env, ...cluster.env(null) } });
      await scene.changes({ level: '2' });

      await cluster.allow(build, false);
      await scene.changes({ state: 'revoked' });
      await cluster.allow(build, true);
      await scene.changes({ level: '2' });

      const source = `${build}-source`;
      await environments.create(source, { variables: { LEVEL: '3' } });
      await links.grant(source, { scope: build });
      await environments.set(build, { LEVEL: { template: `\${${source}:LEVEL}` } });
      await scene.changes({ level: '3' });
      await environments.unset(source, ['LEVEL'], { freezeDependents: true });
      await scene.returns({ level: '3', keyHash }, { env });
      await environments.delete(build);
      await scene.reports({ state: 'deleted', level: '3' });
    } finally {
      await scene.close();
    }
  }, 600_000);
});
