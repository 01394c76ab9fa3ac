import { connect } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { changesOf, historyViolations } from '../../consensus/faults/checks.ts';
import { buildPorcupine } from '../../consensus/faults/porcupine.ts';
import { Workload } from '../../consensus/faults/workload.ts';
import { Random } from '../../support/random.ts';
import { isReady } from './support/kubelet/pod.ts';
import { adminTls, endpoints, envCli, installRelease, updated, voterPods } from './support/release.ts';
import { describeKubernetes } from './support/requirements.ts';
import { SteadyWrites } from './support/steady-writes.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 900_000;
const writesPerSecond = Number(process.env['KUBERNETES_WRITES_PER_SECOND'] ?? 2000);

let cluster: TestCluster;

async function upgrade(tag: string, store: object = {}): Promise<void> {
  await installRelease(cluster, {
    controller: { replicaCount: 1 },
    store: { image: { tag }, backup: { enabled: false }, ...store },
  });
}

/** Runs `work` under load, prints the figures, and returns the violated guarantees. */
async function violationsDuring(title: string, work: () => Promise<void>): Promise<string[]> {
  const porcupine = await buildPorcupine();
  if (typeof porcupine !== 'string') throw new Error(porcupine.missing);
  const tls = await adminTls(cluster);
  const client = await connect(endpoints, { tls, timeoutMs: 60_000, connectTimeoutMs: 60_000 });
  try {
    const workload = new Workload(new Random(1), 200);
    await workload.start(endpoints, endpoints, tls);
    const writes = new SteadyWrites(client, writesPerSecond);
    try {
      await work();
    } finally {
      process.stderr.write(`${title}: ${await writes.stop()}; ${workload.operations.length} further operations for porcupine\n`);
      await workload.stop();
    }
    expect(workload.counts.written).toBeGreaterThan(0);
    const changes = await changesOf(client, workload);
    return [
      ...(await writes.violations()),
      ...(await historyViolations(workload, changes, { porcupine, directory: cluster.server.folder })),
    ];
  } finally {
    await client.close();
  }
}

describeKubernetes('rolling updates by helm upgrade', { nodes: true }, () => {
  beforeAll(async () => {
    // A drained member needs another node in the zone of its volume.
    cluster = await TestCluster.start({ nodes: 6 });
    await upgrade('first');
    await updated(cluster, 'first');
  }, testMsMax);
  afterAll(() => cluster?.stop());

  test(
    'an update under load stops one voter at a time, fails and loses no write, and is linearizable',
    async () => {
      const violations = await violationsDuring('rolling update', async () => {
        await upgrade('loaded');
        expect(await updated(cluster, 'loaded')).toBe(2);
      });
      expect(violations).toEqual([]);
    },
    testMsMax,
  );

  test(
    'kubectl drain of two nodes during an update never takes two voters',
    async () => {
      await upgrade('drained');
      const nodes = await eventually('the first eviction of the update', async () => {
        const ready = (await voterPods(cluster)).filter(isReady);
        return ready.length === 2 && ready.map(({ spec }) => spec.nodeName!);
      });
      const drains = nodes.map((node) => cluster.run('kubectl', ['drain', node, '--delete-emptydir-data']));
      const [readyMin] = await Promise.all([updated(cluster, 'drained', nodes), ...drains]);
      expect(readyMin).toBe(2);
      await cluster.run('kubectl', ['uncordon', ...nodes]);
    },
    testMsMax,
  );

  test(
    'an update with too little memory stops at one member, and the next update repairs even three such members',
    async () => {
      const crashing = async (): Promise<number> =>
        (await voterPods(cluster)).filter(({ status }) => (status.containerStatuses?.[0]?.restartCount ?? 0) >= 2).length;
      await envCli(cluster, ['set', 'kept', 'A=1', '--create']);
      await upgrade('small', { env: [{ name: 'NODE_OPTIONS', value: '--max-old-space-size=4' }] });
      await eventually('a crashing member', async () => (await crashing()) === 1);
      const ready = (await voterPods(cluster)).filter(isReady);
      expect(ready).toHaveLength(2);
      for (const { metadata } of ready) await cluster.delete('Pod', `env-cli/${metadata.name}`);
      await eventually('three crashing members', async () => (await crashing()) === 3);
      await upgrade('repaired');
      await updated(cluster, 'repaired');
      expect(await envCli(cluster, ['get', 'kept', 'A'])).toBe('1\n');
    },
    testMsMax,
  );
});
