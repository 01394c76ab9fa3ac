import { promises as dns } from 'node:dns';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { version } from '../../manual/readme/installation.ts';
import { deliverExample, leakedForms, secret } from './support/manual-example.ts';
import { adminTls, endpoints, envCli, installRelease, updated, upgradeOperator, upgradeRelease } from './support/release.ts';
import { releasedImage } from './support/released-image.ts';
import { describeKubernetes } from './support/requirements.ts';
import { SteadyWrites } from './support/steady-writes.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 600_000;
jest.setTimeout(testMsMax);

const released = '0.8.0';
/** The second number of a version is its highest feature level. */
const [oldLevel, newLevel] = [released, version].map((each) => Number(each.split('.')[1]));
const writesPerSecond = 20;

let cluster: TestCluster;
let client: Client;

const kubectl = (line: string): Promise<string> => cluster.run('kubectl', [...line.split(' '), '--namespace=env-cli']);

/** The feature level of the cluster, followed by the highest level of each member. */
async function levels(): Promise<number[]> {
  const { level, members } = await client.cluster.level();
  return [level, ...members.map(({ featureLevelMax }) => featureLevelMax)];
}

async function keptObjects(): Promise<unknown> {
  return {
    keys: [await cluster.secret('env-cli/main-master-key'), await cluster.secret('env-cli/main-ca')],
    claims: (await cluster.list('PersistentVolumeClaim', 'env-cli')).map(({ metadata }) => metadata.uid),
    delivered: (await cluster.get('Secret', 'shop/payments'))!.metadata.uid,
    workload: (await cluster.get('Deployment', 'shop/payments'))!.metadata.generation,
  };
}

const pods = (): Promise<string> => kubectl('get pods -l env-cli.io/store=main -o jsonpath={.items[*].metadata.uid}');

describeKubernetes(`a release with the chart, the operator and the members of ${released}`, { nodes: true }, () => {
  let before: unknown;

  beforeAll(async () => {
    const image = await releasedImage(released);
    cluster = await TestCluster.start({ nodes: 6, images: { [released]: image } });
    await installRelease(cluster, { controller: { replicaCount: 1 } }, 'helm4', join(image, 'deploy/chart'));
    await updated(cluster, released);
    await deliverExample(cluster);
    await cluster.condition('Store', 'env-cli/main', 'BackedUp');
    client = await connect(endpoints, { tls: await adminTls(cluster), timeoutMs: 60_000, connectTimeoutMs: 60_000 });
    before = await keptObjects();
  }, 2 * testMsMax);
  afterAll(async () => {
    await client?.close();
    await cluster?.stop();
  });

  test('the new operator alone restarts no member, and its Services select the earlier pods', async () => {
    const earlier = await pods();
    cluster.kubelet.names.withdrawn.clear();
    await upgradeOperator(cluster, released);
    await eventually(
      'three pods for programs',
      async () => (await dns.lookup('main-read.env-cli.svc', { all: true })).length === 3,
    );
    expect(await dns.lookup('main-api.env-cli.svc', { all: true })).toHaveLength(3);
    await cluster.condition('Store', 'env-cli/main', 'Ready');
    expect(await pods()).toBe(earlier);
  });

  test('helm upgrade stops one voter at a time, and no write fails or is lost', async () => {
    expect(await levels()).toEqual([oldLevel, oldLevel, oldLevel, oldLevel]);
    const writes = new SteadyWrites(client, writesPerSecond);
    try {
      await upgradeRelease(cluster, '--set=store.image.tag=');
      expect(await updated(cluster, version)).toBe(2);
      await writes.stop();
      expect(await writes.violations()).toEqual([]);
    } finally {
      await writes.stop();
    }
    expect(await levels()).toEqual([oldLevel, newLevel, newLevel, newLevel]);
  });

  test('during helm upgrade, only the names of single pods lose their addresses, and no Service does', () => {
    expect([...cluster.kubelet.names.withdrawn].map((name) => `${name}:7371`).toSorted()).toEqual(endpoints);
  });

  test('helm upgrade keeps keys, volumes and Secrets, and restarts no workload', async () => {
    expect(await keptObjects()).toEqual(before);
  });

  test('after helm upgrade, the feature level can rise, and the new operator delivers a change', async () => {
    const images = await kubectl('get pods -l app.kubernetes.io/name=env-cli-operator -o jsonpath={..spec.containers[0].image}');
    expect(images).toBe(`env-cli/operator:${version}`);
    expect((await client.cluster.raiseLevel()).level).toBe(newLevel);
    await envCli(cluster, ['set', 'shop/payments', 'LOG_LEVEL=debug']);
    await eventually('the restart of the workload', () => cluster.kubelet.logs('shop/').includes('LOG_LEVEL is debug'));
    expect(await cluster.secret('shop/payments')).toEqual({ LOG_LEVEL: 'debug', STRIPE_KEY: secret });
  });

  test('the steps of the manual restore the latest backup, with its secret and without later writes', async () => {
    await kubectl('create job now --from=cronjob/main-backup');
    await cluster.condition('Job', 'env-cli/now', 'Complete');
    await envCli(cluster, ['set', 'shop/payments', 'LOG_LEVEL=trace']);
    await upgradeRelease(cluster, '--set=store.restoreFrom.file=latest');
    await cluster.condition('Store', 'env-cli/main', 'Stalled');
    await kubectl('delete sts -l env-cli.io/store=main');
    const exported = await eventually(
      'the restored member',
      () => cluster.kubelet.exec('env-cli/main-4-0', ['env-cli', 'export', 'shop/payments', '--reveal', '--output=json']),
      testMsMax / 2,
    );
    const { LOG_LEVEL, STRIPE_KEY } = JSON.parse(exported) as Record<string, string>;
    expect([LOG_LEVEL, STRIPE_KEY === secret]).toEqual(['debug', true]);
  });

  test('after an upgrade and a restore, no log and no object except the Secret contains the secret', async () => {
    expect(await leakedForms(cluster)).toEqual([]);
  });
});
