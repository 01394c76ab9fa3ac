import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { renderChart } from './support/chart.ts';
import { describeKubernetes } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

const secret = { secretRef: { name: 'payments' } };
const other = { configMapRef: { name: 'other' } };
const apiFlags = {
  'feature-gates': 'MutatingAdmissionPolicy=true',
  'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
};

describeKubernetes('the files for meshes', {}, () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ apiFlags });
    await cluster.installDefinitions();
    await cluster.createNamespace('shop');
  });
  afterAll(() => cluster?.stop());

  /** Returns `envFrom` of three containers, as the API server would store them. */
  async function admitted(labels: object): Promise<unknown[]> {
    const containers = [undefined, [other], [secret]].map((envFrom, at) => ({ name: `c${at}`, image: 'app', envFrom }));
    const pod = await cluster.server.call<{ spec: { containers: { envFrom?: unknown }[] } }>(
      'POST',
      '/api/v1/namespaces/shop/pods?dryRun=All',
      { metadata: { name: 'app', labels }, spec: { containers } },
    );
    return pod!.spec.containers.map(({ envFrom }) => envFrom);
  }

  test('the label of a pod adds the Secret once to each container, and other pods do not change', async () => {
    await cluster.run('kubectl', ['apply', '-f', 'deploy/meshes/injection.yaml']);
    const labels = { 'env-cli.io/environment': 'payments' };
    // The API server loads the policy and the schema of pods in the background.
    await eventually('the policy', async () => (await admitted(labels).catch(() => []))[0] !== undefined);
    expect(await admitted(labels)).toEqual([[secret], [other, secret], [secret]]);
    expect(await admitted({})).toEqual([undefined, [other], [secret]]);
  }, 180_000);

  test.each([
    ['istio', 'sidecar.istio.io/inject'],
    ['linkerd', 'linkerd.io/inject'],
    ['consul', 'consul.hashicorp.com/connect-inject'],
  ])('the chart passes on the values for %s', async (mesh, key) => {
    const values = parse(readFileSync(`deploy/meshes/${mesh}/values.yaml`, 'utf8')) as object;
    expect(JSON.stringify(await renderChart(values))).toContain(key);
  });
});
