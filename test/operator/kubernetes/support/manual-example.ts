import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';

import { envCli } from './release.ts';
import type { TestCluster } from './test-cluster.ts';

export const secret = 'a-secret-that-no-log-contains';
export const manual: string = readFileSync('docs/platforms/kubernetes.md', 'utf8');

/** Applies the Environment and the Deployment of the manual, and waits until the pod has printed its variable. */
export async function deliverExample(cluster: TestCluster): Promise<void> {
  await envCli(cluster, ['set', 'shop/payments', 'LOG_LEVEL=info', '--create']);
  await envCli(cluster, ['set', 'shop/payments', '--secret', 'STRIPE_KEY=-'], secret);
  await cluster.createNamespace('shop');
  await cluster.run('kubectl', ['apply', '--namespace=shop', '--filename=-'], /<<'EOF'\n(.*?)\nEOF/s.exec(manual)![1]);
  await cluster.condition('Environment', 'shop/payments', 'Ready');
  await eventually('the output of the pod', () => cluster.kubelet.logs('shop/').includes('LOG_LEVEL is info'));
}

/** The forms of the secret that are in a log, or in an object that is no Secret. */
export async function leakedForms(cluster: TestCluster): Promise<string[]> {
  const objects = await Promise.all(
    ['Environment', 'Store', 'Event', 'Pod', 'Deployment', 'ConfigMap'].map((kind) => cluster.list(kind)),
  );
  const text = cluster.kubelet.logs() + JSON.stringify(objects);
  return [secret, btoa(secret)].filter((form) => text.includes(form));
}
