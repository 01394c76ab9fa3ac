import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import type { OperatorProcess } from './support/operator-process.ts';
import { describeKubernetes } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

const isLeader = async (operator: OperatorProcess): Promise<boolean> => (await operator.metric('env_cli_operator_leader')) === 1;

describeKubernetes('the Lease of the operator', {}, () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start();
    await cluster.installDefinitions();
  });
  afterAll(() => cluster?.stop());

  test('one process leads, another one follows it after kill -9, and a graceful shutdown releases the Lease', async () => {
    const first = await cluster.startOperator(['--lease=env-cli-operator']);
    await eventually('the first leader', () => isLeader(first));
    const second = await cluster.startOperator(['--lease=env-cli-operator']);
    await eventually('two attempts', async () => (await second.metric('env_cli_operator_requests_total')) >= 2);
    expect(await isLeader(second)).toBe(false);
    await first.stop('SIGKILL');
    await eventually('the second leader', () => isLeader(second));
    await second.stop('SIGTERM');
    const lease = await cluster.server.call<{ spec: object }>(
      'GET',
      '/apis/coordination.k8s.io/v1/namespaces/env-cli/leases/env-cli-operator',
    );
    expect(lease!.spec).not.toHaveProperty('holderIdentity');
  }, 300_000);
});
