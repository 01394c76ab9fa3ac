import { setTimeout as pause } from 'node:timers/promises';

import { eventually } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { DeliverySetup, forEachNumber } from './environments/delivery-setup.ts';
import { TestDeployment } from './environments/deployments.ts';
import { describeKubernetes } from './support/requirements.ts';

const minutes = Number(process.env['OUTAGE_MINUTES'] ?? 1);
const objects = 20;
const workloads = 5;

jest.setTimeout((minutes + 15) * 60_000);

const report = (text: string): boolean => process.stderr.write(`${new Date().toISOString()} ${text}\n`);

describeKubernetes('outages', {}, () => {
  const setup = new DeliverySetup();
  beforeEach(() => setup.start());
  afterEach(() => setup.stop());

  test('after an outage of the API server, nothing is restarted or deleted, and changes are delivered', async () => {
    const { kube } = setup;
    const operator = await setup.startOperator(['--lease=env-cli-operator']);
    for (const namespace of ['shop', 'busy']) await kube.createNamespace(namespace);
    // The brake would hide wrong deletions.
    await kube.patch('Store', 'env-cli/main', { metadata: { annotations: { 'env-cli.io/delete-brake': '100' } } });
    const spec = { variables: [{ name: 'A', value: '1' }], withdrawal: 'delete' } as const;
    await forEachNumber(objects, (at) => setup.object(`shop/app-${at}`, spec));
    await setup.object('busy/app', spec);
    const deployments = await Promise.all(
      Array.from({ length: workloads }, (_, at) => new TestDeployment(kube, `shop/app-${at}`).create(`app-${at}`)),
    );
    const restarts = (): Promise<number[]> => Promise.all(deployments.map((deployment) => deployment.restarts()));
    const before = await setup.versions('shop', 'Secret', 'Pod');

    await kube.server.stopApi();
    report(`the API server is away for ${minutes} minutes`);
    await setup.set('busy/app', { DURING: 'yes' });
    // The passing time is the subject of this test.
    await pause(minutes * 60_000);
    await kube.server.startApi();
    report('the API server is back');

    await setup.delivered('busy/app', 'DURING', 'yes');
    // The end of this environment proves that the watch of objects and a withdrawal have run.
    await setup.object('busy/late', spec);
    await kube.delete('Environment', 'busy/late');
    await eventually('the withdrawal', async () => (await setup.names('busy/late')).length === 0);
    await setup.drained('withdrawals', 1);
    expect(await setup.versions('shop', 'Secret', 'Pod')).toEqual(before);
    expect(await setup.names('shop/')).toHaveLength(objects);
    expect(await restarts()).toEqual([0, 0, 0, 0, 0]);

    await setup.set('shop/app-0', { AFTER: 'yes' });
    await setup.delivered('shop/app-0', 'AFTER', 'yes');
    await deployments[0]!.restarted(1);
    expect(await restarts()).toEqual([1, 0, 0, 0, 0]);
    expect(operator.isRunning).toBe(true);
    report('0 restarts, 0 deletions, 0 changed Secrets; a new change was delivered and restarted its workload');
  });

  test('a Secret stays while the cluster is away, and follows it again afterwards', async () => {
    await setup.kube.createNamespace('shop');
    await setup.startOperator(['--namespaces=shop']);
    await setup.object('shop/app', { variables: [{ name: 'A', value: '1' }] });
    const before = await setup.versions('shop', 'Secret');
    await setup.members.end(1);
    await setup.condition('shop/app', 'Ready=Unknown/ClusterUnreachable');
    setup.members.startMember(1);
    await setup.condition('shop/app', 'Ready');
    expect(await setup.versions('shop', 'Secret')).toEqual(before);
    await setup.set('shop/app', { AFTER: 'yes' });
    await setup.delivered('shop/app', 'AFTER', 'yes');
  });
});
