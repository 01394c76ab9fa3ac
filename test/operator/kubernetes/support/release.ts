import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { TlsOptions } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';

import { isReady, type Pod } from './kubelet/pod.ts';
import type { Tool } from './requirements.ts';
import type { TestCluster } from './test-cluster.ts';

const updateMsMax = 400_000;

export const endpoints: string[] = [1, 2, 3].map((id) => `main-${id}-0.main.env-cli.svc:7371`);

/** Installs or upgrades the release `env-cli`, and returns the output of Helm. */
export async function installRelease(
  cluster: TestCluster,
  values: object,
  helm: Tool = 'helm4',
  chart = 'deploy/chart',
): Promise<string> {
  return await cluster.run(
    helm,
    ['upgrade', '--install', 'env-cli', chart, '--namespace=env-cli', '--values=-'],
    JSON.stringify(values),
  );
}

export async function voterPods(cluster: TestCluster): Promise<Pod[]> {
  return await cluster.list<Pod>('Pod', 'env-cli', 'env-cli.io/store=main,env-cli.io/role=voter');
}

/** Runs the command line in the pod of member 1. */
export async function envCli(cluster: TestCluster, args: readonly string[], input?: string): Promise<string> {
  return await cluster.kubelet.exec('env-cli/main-1-0', ['env-cli', ...args, '--timeout=1m'], input);
}

/**
 * Waits until three ready voters have the tag and avoid the nodes. Returns the lowest number of ready voters that it saw. A pod needs
 * seconds to stop, so the polling misses no eviction.
 */
export async function updated(cluster: TestCluster, tag: string, avoidedNodes: readonly string[] = []): Promise<number> {
  let readyMin = Infinity;
  const isDone = async (): Promise<boolean> => {
    const ready = (await voterPods(cluster)).filter(isReady);
    readyMin = Math.min(readyMin, ready.length);
    return (
      ready.filter(({ spec }) => spec.containers[0]!.image!.endsWith(`:${tag}`) && !avoidedNodes.includes(spec.nodeName!))
        .length === 3
    );
  };
  await eventually(`three voters with the tag ${tag}`, isDone, updateMsMax);
  await cluster.condition('Store', 'env-cli/main', 'Ready');
  return readyMin;
}

export async function adminTls(cluster: TestCluster): Promise<TlsOptions> {
  return await tlsFiles(cluster, 'admin');
}

/** Writes the Secret `main-HOLDER` to files. */
export async function tlsFiles(cluster: TestCluster, holder: string): Promise<Record<'caFile' | 'certFile' | 'keyFile', string>> {
  const pathOf = (name: string): string => join(cluster.server.folder, `${holder}-${name}`);
  for (const [name, text] of Object.entries((await cluster.secret(`env-cli/main-${holder}`))!))
    writeFileSync(pathOf(name), text, { mode: 0o600 });
  return { caFile: pathOf('ca.crt'), certFile: pathOf('tls.crt'), keyFile: pathOf('tls.key') };
}

/** Changes values as the manual does, and returns the output of Helm. */
export async function upgradeRelease(cluster: TestCluster, ...flags: readonly string[]): Promise<string> {
  return await cluster.run('helm4', [
    'upgrade',
    'env-cli',
    'deploy/chart',
    '--namespace=env-cli',
    '--reset-then-reuse-values',
    ...flags,
  ]);
}

/** Upgrades the chart, and waits until only the new operator runs. The members keep the image with this tag. */
export async function upgradeOperator(cluster: TestCluster, memberTag: string): Promise<void> {
  await upgradeRelease(cluster, `--set=store.image.tag=${memberTag}`);
  await eventually('the end of the earlier operator', async () => {
    const pods = await cluster.list<Pod>('Pod', 'env-cli', 'app.kubernetes.io/name=env-cli-operator');
    return pods.every(({ spec }) => !spec.containers[0]!.image!.endsWith(`:${memberTag}`));
  });
}

/** Waits until the Store is not ready, with a message that contains `text`. Returns that message. */
export async function reported(cluster: TestCluster, text: string): Promise<string> {
  return await eventually(`a status with '${text}'`, async () => {
    const { message = '' } = await cluster.condition('Store', 'env-cli/main', 'Ready=False');
    if (!message.includes(text)) throw new Error(message);
    return message;
  });
}
