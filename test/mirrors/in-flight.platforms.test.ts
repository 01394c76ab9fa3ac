import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { type LocalCluster, loopback } from '../support/cluster.ts';
import { DueEnvironments } from '../support/due-environments.ts';
import { FakeConsul } from '../support/fake-consul.ts';
import { isFullRun } from '../support/full-run.ts';

const testMsMax = 120_000;

let consul: FakeConsul;
let cluster: LocalCluster;
let client: Client;
/** The responses that the target holds back. Null: it responds at once. */
let held: (() => void)[] | null;

/** Starts the deliveries of a member with a limit on open files. Resolves when the target holds `calls` calls. */
async function startDeliveries(due: DueEnvironments, { files, calls }: { files: number; calls: number }): Promise<void> {
  const arrived = Promise.withResolvers<void>();
  held = [];
  consul = closedAtEnd(
    new FakeConsul((respond) => {
      if (held === null) respond();
      else if (held.push(respond) === calls) arrived.resolve();
    }),
  );
  const network = { ...loopback, launcherOf: () => ['sh', '-c', `ulimit -n ${files} && exec "$@"`, 'sh'] };
  ({ client, processes: cluster } = await useCluster({
    needs: 'mirrors',
    network,
    env: { CONSUL_HTTP_ADDR: await consul.listen() },
  }));
  await due.create(client, ['slow'], 10_000);
  await client.mirrors.resume('slow');
  await arrived.promise;
}

/** Lets the target respond, and returns its values after the last delivery. */
async function finishDeliveries(due: DueEnvironments): Promise<(string | null)[]> {
  for (const respond of held!) respond();
  held = null;
  await client.mirrors.wait({ timeoutMs: testMsMax });
  return due.keysOf('slow').map((key) => consul.value(key));
}

async function pendingReason(): Promise<string> {
  for await (const { error } of client.mirrors.status('slow')) return error;
  return '';
}

const count = isFullRun ? 10_000 : 1_000;

test('a thousand or more deliveries wait for their target at the same time, and all arrive', async () => {
  const due = new DueEnvironments(count);
  await startDeliveries(due, { files: Math.min(3 * count, 20_000), calls: count });
  expect(await finishDeliveries(due)).toEqual(due.values);
  expect(consul.inFlightMax).toBe(count);
  // Each delivery lists its keys. It shares the check of the permission, its read and its write.
  expect(consul.requests).toBeLessThan(2 * count);
  expect(cluster.member(1).log).not.toMatch(/open files|a delivery failed/);
});

test('a low limit on open files delays deliveries without a failure, and the status and the log name the remedy', async () => {
  const due = new DueEnvironments(600);
  await startDeliveries(due, { files: 400, calls: 200 });
  const remedy = 'raise the limit of the members to 20000 (ulimit -n)';
  expect(await pendingReason()).toContain(remedy);
  expect(await finishDeliveries(due)).toEqual(due.values);
  expect(consul.inFlightMax).toBe(200);
  await until(() => cluster.member(1).log.includes(remedy));
  expect(cluster.member(1).log.split(remedy)).toHaveLength(2);
  expect(cluster.member(1).log).not.toContain('a delivery failed');
});
