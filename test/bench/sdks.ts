import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';

import { endScope } from '../kit/lifetime.ts';
import { Driver } from '../clients/sdks/driver.ts';
import { type SdkCluster, useSdkCluster } from '../clients/sdks/sdk-cluster.ts';
import { buildDrivers, type Sdk } from '../clients/sdks/tools.ts';
import { quantile } from './quantile.ts';
import { figure, textTable } from './text-table.ts';

const name = 'web';
const writeCount = 1_000;
const killCount = 5;
const pauseMs = 20;

/** Milliseconds until the callback of each SDK. */
type Sample = readonly number[];

/** Measures the SDKs for Python and Go with their default timeout, at three members with TLS and access control. */
export async function measureSdks(directory: string): Promise<string> {
  const sdks = await buildDrivers(directory);
  // The members must use the disk that is measured.
  process.env['TMPDIR'] = resolve(directory);
  try {
    const cluster = await useSdkCluster({ members: 3, needs: 'speed' });
    await cluster.create(name);
    const lines: Record<string, Sample[]> = { 'start of a write': await samplesOf(cluster, sdks, null) };
    for (const role of ['follower', 'leader'] as const)
      for (let kill = 0; kill < killCount; kill++)
        (lines[`kill of the ${role}`] ??= []).push(...(await samplesOf(cluster, sdks, role)));
    const rows = Object.entries(lines).flatMap(([line, samples]) =>
      sdks.map((sdk, index) => {
        const timesMs = samples.map((sample) => sample[index]!);
        return [line, sdk.name, String(samples.length), ...[0.5, 0.99, 1].map((share) => figure(quantile(timesMs, share)))];
      }),
    );
    const table = textTable(['until the callback, from the', 'SDK', 'samples', 'p50 ms', 'p99 ms', 'max ms'], rows);
    return `${table}\nLoad of the machine: ${figure(loadavg()[0])}.`;
  } finally {
    await endScope();
  }
}

/** The SDKs use the member that is killed, or else a follower. The writes go to another member. */
async function samplesOf(cluster: SdkCluster, sdks: readonly Sdk[], killed: 'leader' | 'follower' | null): Promise<Sample[]> {
  await cluster.processes.startStopped();
  await cluster.set(name, '0');
  const leaderId = (await cluster.client.cluster.status()).leaderId!;
  const followerId = (leaderId % 3) + 1;
  const [usedId, otherId] = killed === 'leader' ? [leaderId, followerId] : [followerId, leaderId];
  const writer = await cluster.admin.with({ env: { ENV_CLI_ENDPOINT: cluster.processes.member(otherId).apiAddress } }).client();
  const drivers = sdks.map(
    (sdk) => new Driver(sdk, { args: ['live', name], env: cluster.env(name, usedId), timeoutSeconds: 10 }),
  );
  const samples: Sample[] = [];
  try {
    await cluster.set(name, '0', writer);
    await Promise.all(drivers.map((driver) => driver.next('change')));
    for (let level = 1; level <= (killed === null ? writeCount : 1); level++) {
      await setTimeout(pauseMs);
      const beganMs = performance.now();
      if (killed !== null) await cluster.kill(usedId);
      const arrivals = drivers.map(async (driver) => {
        await driver.next('change', (line) => line.level === String(level));
        return performance.now() - beganMs;
      });
      await cluster.set(name, String(level), writer);
      samples.push(await Promise.all(arrivals));
    }
    return samples;
  } finally {
    await Promise.all([writer, ...drivers].map((each) => each.close()));
  }
}
