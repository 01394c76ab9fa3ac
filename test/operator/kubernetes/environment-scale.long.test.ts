import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

import { eventually } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { DeliverySetup, forEachNumber } from './environments/delivery-setup.ts';
import { describeKubernetes } from './support/requirements.ts';

const objects = Number(process.env['SCALE_OBJECTS'] ?? 1000);
const restMinutes = Number(process.env['SCALE_REST_MINUTES'] ?? 1);
const namespaces = 10;
/** The memory limit of the operator in the chart. */
const memoryMibMax = 512;
const waitMsMax = 3_600_000;

jest.setTimeout(2 * waitMsMax + restMinutes * 60_000);

const report = (text: string): boolean => process.stderr.write(`${new Date().toISOString()} ${text}\n`);
const secondsSince = (startMs: number): string => ((performance.now() - startMs) / 1000).toFixed(1);
const keyAt = (at: number): string => `team-${at % namespaces}/app-${at}`;

describeKubernetes('many Environment objects', {}, () => {
  const setup = new DeliverySetup();
  const peakMib = (): number =>
    Math.ceil(Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${setup.operator.pid}/status`, 'utf8'))![1]) / 1024);
  const usage = async (): Promise<string> =>
    `${(await setup.operator.metric('process_cpu_seconds_total')).toFixed(1)} processor seconds so far, peak memory ${peakMib()} MiB`;
  const writes = async (): Promise<number> => {
    const counts = await Promise.all(
      ['POST', 'PATCH', 'DELETE'].map((method) => setup.operator.metric('env_cli_operator_requests_total', { method })),
    );
    return counts.reduce((sum, count) => sum + count);
  };

  beforeEach(async () => {
    await setup.start();
    await forEachNumber(namespaces, (at) => setup.kube.createNamespace(`team-${at}`));
  });
  afterEach(() => setup.stop());

  test('the operator delivers all objects within its memory limit, and writes nothing at rest', async () => {
    await forEachNumber(objects, async (at) => {
      const variables = Array.from(
        { length: 10 },
        (_, n) => [`VARIABLE_${n}`, { value: `${at}-${n}`.padEnd(40, '.'), secret: n < 3 }] as const,
      );
      await setup.set(keyAt(at), Object.fromEntries(variables));
      await setup.apply('Environment', keyAt(at));
    });
    report(`created ${objects} objects`);
    const startMs = performance.now();
    await setup.startOperator();
    await setup.synchronized(objects, waitMsMax);
    report(`first synchronization: ${secondsSince(startMs)} s, ${await writes()} writes, ${await usage()}`);
    expect(await setup.kube.list('Secret', '', 'env-cli.io/delivered-by')).toHaveLength(objects);

    const before = await writes();
    expect(before).toBeGreaterThanOrEqual(objects);
    const { revision } = (await setup.client.cluster.status()).header;
    // The passing time is the subject of this test.
    for (let minute = 1; minute <= restMinutes; minute++) {
      await pause(60_000);
      report(`minute ${minute} at rest: ${(await writes()) - before} writes, ${await usage()}`);
    }
    expect(await writes()).toBe(before);
    expect((await setup.client.cluster.status()).header.revision).toBe(revision);
    expect(peakMib()).toBeLessThan(memoryMibMax);
    await setup.set(keyAt(0), { LATE: 'yes' });
    await setup.delivered(keyAt(0), 'LATE', 'yes');
  });

  test('a namespace with 100 of 1,000 objects that is deleted while the operator is off is withdrawn', async () => {
    const spec = { variables: [{ name: 'A', value: '1' }], withdrawal: 'delete' };
    await forEachNumber(1000, (at) => setup.apply('Environment', keyAt(at), { spec }));
    await setup.startOperator();
    await setup.synchronized(1000, waitMsMax);
    await setup.kube.killOperators();
    await setup.kube.delete('Namespace', 'team-0');
    await eventually('the end of the namespace', async () => (await setup.kube.get('Namespace', 'team-0')) === null);
    const startMs = performance.now();
    await setup.startOperator();
    await eventually('the withdrawal', async () => (await setup.names('team-0/')).length === 0);
    report(`withdrawn ${secondsSince(startMs)} s after the start of the operator`);
    expect(await setup.names('')).toHaveLength(900);
  });
});
