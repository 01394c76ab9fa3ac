import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { version } from '../../manual/readme/installation.ts';
import { deliverExample, secret } from './support/manual-example.ts';
import { envCli, installRelease, reported, updated, upgradeOperator, upgradeRelease, voterPods } from './support/release.ts';
import { releasedImage } from './support/released-image.ts';
import { describeKubernetes } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 600_000;
jest.setTimeout(testMsMax);

const released = '0.7.0';
let cluster: TestCluster;

const podIds = async (): Promise<unknown[]> => (await voterPods(cluster)).map(({ metadata }) => metadata.uid);

describeKubernetes(`a release with the chart, the operator and the members of ${released}`, { nodes: true }, () => {
  beforeAll(async () => {
    const image = await releasedImage(released);
    cluster = await TestCluster.start({ nodes: 3, images: { [released]: image } });
    await installRelease(cluster, { controller: { replicaCount: 1 } }, 'helm4', join(image, 'deploy/chart'));
    await updated(cluster, released);
    await deliverExample(cluster);
  }, 2 * testMsMax);
  afterAll(() => cluster?.stop());

  test('the operator refuses to roll from below the floor, restarts no member, and names the way', async () => {
    const before = await podIds();
    await upgradeOperator(cluster, released);
    await upgradeRelease(cluster, '--set=store.image.tag=');
    expect(await reported(cluster, 'cannot roll')).toContain('store.upgrade.allowOutage');
    expect((await cluster.condition('Store', 'env-cli/main', 'Stalled')).reason).toBe('OutageNeeded');
    expect(await podIds()).toEqual(before);
  });

  test('with allowOutage, the operator takes a backup, restarts all members together, and delivers again', async () => {
    await upgradeRelease(cluster, '--set=store.upgrade.allowOutage=true');
    expect(await updated(cluster, version)).toBe(0);
    expect(cluster.kubelet.logs('env-cli/main-pre-')).toContain('restored it as a test');
    expect(JSON.parse(await envCli(cluster, ['cluster', 'level', '--output=json']))).toMatchObject({ level: 8 });
    await envCli(cluster, ['set', 'shop/payments', 'LOG_LEVEL=debug']);
    await eventually('the restart of the workload', () => cluster.kubelet.logs('shop/').includes('LOG_LEVEL is debug'));
    expect(await cluster.secret('shop/payments')).toEqual({ LOG_LEVEL: 'debug', STRIPE_KEY: secret });
  });
});
