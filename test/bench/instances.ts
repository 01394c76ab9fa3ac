import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { type Client, connect } from '@env-cli/client';

import type { CallContext } from '../../apps/server/src/calls/admission/call-context.ts';
import { ReadMemory, wholeRead } from '../../apps/server/src/calls/reads/read-memory.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { LocalCluster } from '../support/cluster.ts';
import { seed } from './our-cluster.ts';
import { environmentName, environmentsCount } from './payload.ts';
import { quantile } from './quantile.ts';
import { figure, textTable } from './text-table.ts';
import { mainThreadUs } from './thread-time.ts';

const instancesCount = 20_000;
const readsMax = 100_000;
const rounds = 9;
/** Reads in one message of a pipeline. */
const batchSize = 100;

/** Measures what the memory of reads costs, and the time of a large list of instances in three members. */
export async function measureInstances(directory: string): Promise<string> {
  const ports = await freePorts(3);
  const cluster = await LocalCluster.start({ directory, memberFlags: (id) => [`--http-listen=127.0.0.1:${ports[id - 1]}`] });
  const client = await connect(cluster.addresses, { timeoutMs: 60_000 });
  try {
    // A read of one plain value is the cheapest one that a member remembers.
    await seed(client, 'write-plain', environmentsCount);
    const { pid } = cluster.member((await client.cluster.status()).leaderId!).process!;
    const readUs = await medianOf(() => pipelinedReadUs(client, pid!));
    const memory = new ReadMemory();
    const noteUs = await medianOf(() => rememberingUs(memory));
    await client.environments.create('web', { variables: { A: '1' } });
    await readFromManyHosts(ports);
    const listMs = await medianOf(async () => {
      const startMs = performance.now();
      assert.equal((await client.instances.list('web')).instances.length, instancesCount);
      return performance.now() - startMs;
    });
    return textTable(
      ['instances', 'median'],
      [
        ['µs of the API thread for a read of a plain value in a pipeline', figure(readUs)],
        ['µs to remember a read, measured alone', figure(noteUs)],
        ['% of the read', figure((100 * noteUs) / readUs)],
        [`ms for a list of ${figure(instancesCount)}`, figure(listMs)],
        [`MiB for ${figure(readsMax)} reads with short names`, figure(fullMemoryMib(20, 1000))],
        ['MiB with the longest names, which all differ', figure(fullMemoryMib(256, readsMax))],
      ],
    );
  } finally {
    await client.close();
    await cluster.close();
  }
}

async function medianOf(measure: () => number | Promise<number>): Promise<number> {
  const values = [];
  for (let round = 0; round < rounds; round++) values.push(await measure());
  return quantile(values, 0.5);
}

async function pipelinedReadUs({ environments }: Client, pid: number): Promise<number> {
  const startUs = mainThreadUs(pid);
  const reader = async (_: unknown, first: number): Promise<void> => {
    for (let n = first; n < 3 * environmentsCount; n += batchSize)
      await environments.get(environmentName(0, n % environmentsCount), { view: 'full' });
  };
  await Promise.all(Array.from({ length: batchSize }, reader));
  return (mainThreadUs(pid) - startUs) / (3 * environmentsCount);
}

/** Like decoded names, these have no cached hash. */
function rememberingUs(memory: ReadMemory): number {
  const names = Array.from({ length: 10 * environmentsCount }, (_, n) => decoded(environmentName(0, n % environmentsCount)));
  const context = contextOf('web', 0);
  const startUs = mainThreadUs(process.pid);
  for (let first = 0; first < names.length; first += batchSize) {
    const reader = memory.readerOf(context)!;
    for (let n = first; n < first + batchSize; n++) memory.note(reader, 'default', names[n]!, 1, wholeRead);
  }
  return (mainThreadUs(process.pid) - startUs) / names.length;
}

function fullMemoryMib(nameLength: number, environments: number): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const nameOf = (n: number): string => decoded(String(n).padStart(nameLength, 'x'));
  collect();
  const before = process.memoryUsage().heapUsed;
  const memory = new ReadMemory();
  for (let n = 0; n < readsMax; n++)
    memory.note(memory.readerOf(contextOf(nameOf(n), n))!, 'default', nameOf(n % environments), 1, wholeRead);
  collect();
  const bytes = process.memoryUsage().heapUsed - before;
  assert.equal(memory.count, readsMax);
  return bytes / 2 ** 20;
}

async function readFromManyHosts(ports: readonly number[]): Promise<void> {
  let next = 0;
  const reader = async (): Promise<void> => {
    for (let n = next++; n < instancesCount; n = next++) {
      const target = { host: '127.0.0.1', port: ports[n % ports.length], path: '/v1/environments/web' };
      const request = get({ ...target, headers: { 'x-env-cli': 'true' }, localAddress: hostOf(n), agent: false });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      await once(response.resume(), 'end');
    }
  };
  await Promise.all(Array.from({ length: 16 }, reader));
}

const decoded = (text: string): string => Buffer.from(text).toString();
const hostOf = (n: number): string => `127.${1 + (n >> 16)}.${(n >> 8) & 255}.${n & 255}`;

function contextOf(principal: string, n: number): CallContext {
  const address = decoded(`${hostOf(n)}:4711`);
  return { principal, forwardedBy: null, viaRegion: null, clientAddress: () => address } as CallContext;
}
