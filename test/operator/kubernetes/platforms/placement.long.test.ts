import { eventually } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { conditionOf, type Pod } from '../../../../apps/operator/src/stores/resources.ts';
import { addNode } from '../support/kubelet/nodes.ts';
import { installRelease, reported, upgradeRelease } from '../support/release.ts';
import { describeKubernetes } from '../support/requirements.ts';
import { TestCluster } from '../support/test-cluster.ts';

const waitMsMax = 300_000;
jest.setTimeout(2 * waitMsMax);

let cluster: TestCluster;

const install = (store: object): Promise<string> =>
  installRelease(cluster, { controller: { replicaCount: 1 }, store: { backup: { enabled: false }, ...store } });
const reasonOf = async (type: string): Promise<string | undefined> =>
  (await cluster.condition('Store', 'env-cli/main', type, waitMsMax)).reason;

describeKubernetes('a Kubernetes with two nodes in one zone', { nodes: true }, () => {
  beforeEach(async () => {
    cluster = await TestCluster.start({ nodes: 1 });
    await addNode(cluster, 4);
  });
  afterEach(() => cluster?.stop());

  test('with store.zones, two voters wait until other zones have nodes', async () => {
    await install({ zones: 3 });
    await eventually('two voters without a node', async () => {
      const pods = await cluster.list<Pod>('Pod', 'env-cli', 'env-cli.io/store=main');
      return pods.filter((pod) => conditionOf(pod, 'PodScheduled')?.message?.includes('topology spread')).length === 2;
    });
    for (const number of [2, 3]) await addNode(cluster, number);
    expect(await reasonOf('ZoneRedundant')).toBe('Spread');
  });

  test('after a wrong class and too many zones, the steps in the status start the members', async () => {
    await install({ zones: 3, storage: { storageClassName: 'wrong' } });
    await reported(cluster, 'main-3-0 has no node');
    await upgradeRelease(cluster, '--set=store.storage.storageClassName=standard');
    const [, words, selector] = /'kubectl (.*?) "(.*?)"'/.exec(await reported(cluster, 'an earlier StorageClass'))!;
    await cluster.run('kubectl', [...words!.split(' '), selector!]);
    await reported(cluster, 'lower zones (in the chart, store.zones)');
    await upgradeRelease(cluster, '--set=store.zones=1');
    expect(await reasonOf('Ready')).toBe('Running');
  });
});
