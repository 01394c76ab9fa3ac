// With `taskset -c 0`, the member, the proxy and the clients share one core, which makes their races more likely.

import { beforeAll, describe, expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { failedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import type { User } from '../../kit/user.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { isFullRun } from '../../support/full-run.ts';
import { plainProxyFlags } from './proxied-cluster.ts';
import { proxyNames, useRealProxy } from './real-proxies.ts';

forbidFailedAttempts();

const clientCount = isFullRun ? 1_000 : 30;
const commandCount = isFullRun ? 70 : 2;
const testMsMax = 1_800_000;

describeWhere('a member behind a reverse proxy', missingOf('micromamba', 'dpkg'), () => {
  let cluster: Cluster;
  let service: User;

  beforeAll(async () => {
    cluster = await useCluster({ access: true, http: true, memberFlags: () => plainProxyFlags('https://localhost') });
    await cluster.admin.run('set shop/prod LEVEL=info --create');
    service = await cluster.addService('web', 'consumer shop/prod');
  });

  describe.each(proxyNames)('%s', (name) => {
    let user: User;

    beforeAll(async () => {
      const { port, caFile } = await useRealProxy(name, [Number(new URL(cluster.origins[0]!).port)]);
      user = service.with({ env: { ENV_CLI_ENDPOINT: `https://localhost:${port}`, ENV_CLI_CA: caFile } });
      await user.waitFor('get shop/prod LEVEL', 'info');
    });

    test(
      `each of ${clientCount} clients connects at its first attempt`,
      async () => {
        for (let count = 0; count < clientCount; count++) await (await user.client({ lazy: false })).close();
        expect(failedAttempts()).toEqual([]);
      },
      testMsMax,
    );

    test(
      `each of ${commandCount} commands connects at its first attempt`,
      async () => {
        for (let count = 0; count < commandCount; count++)
          expect(await user.spawn('get shop/prod LEVEL').result()).toMatchObject({ exitCode: 0, stdout: 'info\n' });
      },
      testMsMax,
    );
  });
});
