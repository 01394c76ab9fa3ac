import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { runProgram } from '../../kit/program.ts';
import { deliverExample, leakedForms, manual, secret } from './support/manual-example.ts';
import { envCli, installRelease, voterPods } from './support/release.ts';
import { describeKubernetes, toolPath } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 600_000;
const values = parse(readFileSync('test/operator/kubernetes/example-values.yaml', 'utf8')) as object;
const oneOperator = { ...values, controller: { replicaCount: 1, image: { tag: 'latest' }, namespaces: ['shop'] } };

describeKubernetes('from helm install to the variables of a pod', { nodes: true }, () => {
  let cluster: TestCluster;
  let notes: string;

  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 6 });
    notes = await installRelease(cluster, values);
    await cluster.condition('Store', 'env-cli/main', 'Ready');
  }, testMsMax);
  afterAll(() => cluster?.stop());

  test('the example values start three voters in three zones under the restricted profile, with a warning about the tag', async () => {
    const nodes = await Promise.all((await voterPods(cluster)).map(({ spec }) => cluster.get('Node', spec.nodeName!)));
    expect(nodes.map((node) => node!.metadata.labels!['topology.kubernetes.io/zone']!).toSorted()).toEqual([
      'zone-a',
      'zone-b',
      'zone-c',
    ]);
    expect(notes).toContain('WARNING: with env-cli/operator:latest');
  });

  test(
    'helm test writes, reads and deletes an environment with a client certificate',
    async () => {
      expect(await cluster.run('helm4', ['test', 'env-cli', '--namespace=env-cli'])).toMatch(/Phase:\s+Succeeded/);
      expect(cluster.kubelet.logs('env-cli/env-cli-test')).toContain('deleted');
    },
    testMsMax,
  );

  test(
    'the example of the manual delivers a variable and a secret to a pod',
    async () => {
      await deliverExample(cluster);
      expect(await cluster.secret('shop/payments')).toEqual({ LOG_LEVEL: 'info', STRIPE_KEY: secret });
    },
    testMsMax,
  );

  test(
    'members, keys and Secrets survive helm uninstall, and a new release continues without a restart of a member',
    async () => {
      const kept = async (): Promise<unknown> => ({
        pods: (await voterPods(cluster)).map(({ metadata }) => [metadata.uid, metadata.deletionTimestamp]),
        keys: [await cluster.secret('env-cli/main-master-key'), await cluster.secret('env-cli/main-ca')],
        delivered: (await cluster.get('Secret', 'shop/payments'))!.metadata.uid,
      });
      const before = await kept();
      await cluster.run('helm4', ['uninstall', 'env-cli', '--namespace=env-cli']);
      await eventually(
        'the end of the operator',
        async () => (await cluster.list('Pod', 'env-cli', 'app.kubernetes.io/name=env-cli-operator')).length === 0,
      );
      await envCli(cluster, ['set', 'shop/payments', 'LOG_LEVEL=debug']);
      // The operator can lose its rights before it releases the Lease. This saves the wait for the expiry.
      await cluster.delete('Lease', 'env-cli/env-cli-operator');
      await installRelease(cluster, oneOperator);
      await eventually('the restart of the workload', () => cluster.kubelet.logs('shop/').includes('LOG_LEVEL is debug'));
      await cluster.condition('Store', 'env-cli/main', 'Ready');
      expect(await kept()).toEqual(before);
    },
    testMsMax,
  );

  test(
    'the commands of the manual issue a certificate with which a user reads',
    async () => {
      const commands = /## Connect.*?```sh\n(.*?)```/s.exec(manual)![1]!;
      const script = `${commands} env-cli get shop/payments -e main.env-cli.svc:7371 --timeout=1m`;
      const env = {
        PATH: [dirname(toolPath('kubectl')), resolve('node_modules/.bin'), process.env['PATH']].join(':'),
        HOME: join(cluster.server.folder, 'alice'),
        KUBECONFIG: cluster.server.kubeconfig('alice'),
        ...cluster.kubelet.names.environment,
      };
      expect((await runProgram(['sh', '-ec', script], { env })).stdout).toContain('LOG_LEVEL');
    },
    testMsMax,
  );

  test('no log and no object except the Secret contains the secret', async () => {
    expect(await leakedForms(cluster)).toEqual([]);
  });
});
