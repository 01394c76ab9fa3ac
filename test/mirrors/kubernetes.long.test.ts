import type { Client, EnvironmentDelivery } from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { kubernetesOrSkip, KubernetesServer } from '../support/kubernetes-server.ts';

const programs = kubernetesOrSkip();

(programs === null ? describe.skip : describe)('mirrors of a real member to a real control plane of Kubernetes', () => {
  let server: KubernetesServer;
  let client: Client;

  beforeAll(async () => {
    server = stoppedAtEnd(await KubernetesServer.start(programs!));
    ({ client } = await useCluster({ needs: 'mirrors', env: { KUBECONFIG: server.kubeconfig('members') } }));
  });

  test('a committed environment arrives as a Secret, restarts its workload, and the status names the revision', async () => {
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'none' }] } };
    // Without nodes, only a workload without pods becomes healthy.
    await server.call('POST', '/apis/apps/v1/namespaces/default/deployments', {
      metadata: { name: 'web', annotations: { 'env-cli.io/restart-on-change': 'shop/web' } },
      spec: { replicas: 0, selector: { matchLabels: labels }, template },
    });
    await client.mirrors.create({
      name: 'pods',
      scope: '/',
      target: {
        provider: 'kubernetes',
        context: 'tests',
        kubernetesNamespace: 'default',
        restartWorkloads: true,
        restartIntervalMs: 0,
      },
    });
    const write = async (value: string, createIfAbsent: boolean) => {
      const awaitMirrors = { names: ['pods'], timeoutMs: 60_000 };
      return client.environments.set('shop/web', { DB_URL: value }, { createIfAbsent, awaitMirrors });
    };
    expect((await write('postgres://one', true)).mirrorsStuck).toEqual([]);
    const { mirrorsStuck, revision } = await write('postgres://two', false);
    expect(mirrorsStuck).toEqual([]);
    const secret = await server.call<{ readonly data: object }>('GET', '/api/v1/namespaces/default/secrets/shop-web');
    expect(secret?.data).toEqual({ DB_URL: Buffer.from('postgres://two').toString('base64') });
    const statuses: EnvironmentDelivery[] = [];
    for await (const status of client.mirrors.status('pods')) statuses.push(status);
    expect(statuses).toMatchObject([{ state: 'synced', error: '', note: `deployment/web runs revision ${revision}` }]);
  }, 180_000);
});
