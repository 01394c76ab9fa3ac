import { eventually } from '@env-cli/support/testing';
import { afterEach, expect, jest, test } from '@jest/globals';

import { installRelease, reported, upgradeRelease } from '../support/release.ts';
import { describeKubernetes } from '../support/requirements.ts';
import { TestCluster } from '../support/test-cluster.ts';

const waitMsMax = 300_000;
jest.setTimeout(3 * waitMsMax);

let cluster: TestCluster;

const kubectl = (line: string, input?: string): Promise<string> =>
  cluster.run('kubectl', [...line.split(' '), '--namespace=env-cli'], input);

/** The API server loads policies in the background, so this waits for the refusal of a pod. */
async function enforce(platform: string): Promise<void> {
  await kubectl(`apply --filename=test/operator/kubernetes/platforms/${platform}.yaml`);
  const spec = { securityContext: { runAsUser: 10_001 }, containers: [{ name: 'a', image: 'a' }] };
  await eventually('the policy for pods', async () => {
    await expect(
      cluster.server.call('POST', '/api/v1/namespaces/default/pods?dryRun=All', { metadata: { name: 'a' }, spec }),
    ).rejects.toThrow("ValidatingAdmissionPolicy 'pods'");
    return true;
  });
}

/** Waits for the members and for a backup, and returns the result of `helm test`. */
async function outcome(): Promise<string | undefined> {
  for (const type of ['Ready', 'BackedUp']) await cluster.condition('Store', 'env-cli/main', type, waitMsMax);
  return /Phase:\s+(\w+)/.exec(await cluster.run('helm4', ['test', 'env-cli', '--namespace=env-cli']))?.[1];
}

describeKubernetes('the chart under the rules of managed platforms', { nodes: true }, () => {
  afterEach(() => cluster?.stop());

  test('without a default class, as on EKS, the status names one value, which starts the waiting members and backups', async () => {
    cluster = await TestCluster.start({ nodes: 3 });
    await cluster.patch('StorageClass', 'standard', { metadata: { annotations: null } });
    await installRelease(cluster, {});
    const [, value] = /in the chart, ([\w.]+)/.exec(await reported(cluster, 'no default StorageClass'))!;
    await upgradeRelease(cluster, `--set=${value!}=standard`);
    expect(await outcome()).toBe('Succeeded');
  });

  test('on OpenShift, the installation names one value, with which all pods run as the user of the namespace', async () => {
    const apiFlags = {
      'feature-gates': 'MutatingAdmissionPolicy=true',
      'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
    };
    cluster = await TestCluster.start({ nodes: 3, apiFlags });
    await enforce('openshift');
    const [, value] = /WARNING: OpenShift.*?--set (\S+)/s.exec(await installRelease(cluster, {}))!;
    await cluster.condition('Deployment', 'env-cli/env-cli-operator', 'ReplicaFailure');
    expect(await upgradeRelease(cluster, `--set=${value!}`)).not.toContain('OpenShift');
    expect(await outcome()).toBe('Succeeded');
    expect(await cluster.kubelet.exec('env-cli/main-1-0', ['id', '-u'])).toBe('1000680000\n');
  });

  test('on AKS Automatic, the defaults work, also on one node, and the status names a policy that refuses an object', async () => {
    cluster = await TestCluster.start({ nodes: 1 });
    await enforce('aks');
    await installRelease(cluster, {});
    expect(await outcome()).toBe('Succeeded');
    expect((await cluster.condition('Store', 'env-cli/main', 'ZoneRedundant=False')).message).toContain('store.zones');
    // The policy can miss Services that are created at the same time.
    await kubectl('replace --dry-run=server --filename=-', await kubectl('get services --output=json'));

    const spec = { selector: { 'env-cli.io/store': 'other' }, ports: [{ port: 7371 }] };
    await cluster.apply({ kind: 'Service', metadata: { namespace: 'env-cli', name: 'own' }, spec });
    await cluster.apply({ kind: 'Store', metadata: { namespace: 'env-cli', name: 'other' }, spec: { image: 'env-cli:test' } });
    const { message } = await cluster.condition('Store', 'env-cli/other', 'Stalled=True/ObjectRefused');
    expect(message).toContain('from the admission policy unique-selectors. Meet this policy');
  });
});
