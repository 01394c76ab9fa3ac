import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { setTimeout } from 'node:timers/promises';

import { type Client, connect } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';
import { quantile } from './quantile.ts';
import { figure, textTable } from './text-table.ts';
import { mainThreadUs } from './thread-time.ts';

const variables = Object.fromEntries(
  Array.from({ length: 50 }, (_, at) => [`VARIABLE_${at}`, { value: 'x'.repeat(32), secret: true }]),
);
const childrenPerWrite = 100;
const otherWritesIntervalMs = 10;
const writes = { warm: 100, measured: 300 } as const;
const reads = { warmRounds: 3, rounds: 11, calls: 300 } as const;

/** Measures inheritance on three members with encryption. Each base has 50 secrets. */
export async function measureLinks(directory: string): Promise<string> {
  const cluster = await LocalCluster.start({ directory });
  const client = await connect(cluster.addresses, { timeoutMs: 300_000 });
  try {
    const { term } = await client.cluster.status();
    await createFamily(client, 'small', 100);
    const rows = [['100 dependents', ...(await baseWrites(client, 1))]];
    await client.schemas.put({ name: 'small', scope: 'small/', variables: { VARIABLE_0: { pattern: '\\d+' } } });
    rows.push(['the same, with a schema', ...(await baseWrites(client, 2))]);
    const apiUs = (): number => cluster.members.reduce((sum, member) => sum + mainThreadUs(member.process!.pid!), 0);
    const reports = [textTable(['write to a base, ms', 'p50', 'p99'], rows), await readCosts(client, apiUs)];
    const propagations = [await propagation(client, 10_000), await propagation(client, 100_000)];
    reports.push(textTable(['dependents', 'seconds', 'other writes: p50 ms', 'p99 ms'], propagations));
    return `${reports.join('\n\n')}\nElections: ${(await client.cluster.status()).term - term}. Load of the machine: ${figure(loadavg()[0]!)}.`;
  } finally {
    await client.close();
    await cluster.close();
  }
}

async function createFamily({ environments, links }: Client, base: string, count: number): Promise<void> {
  await environments.create(base, { variables });
  await links.grant(base, { scope: `${base}/` });
  for (let first = 0; first < count; first += childrenPerWrite) {
    const operations = Array.from({ length: childrenPerWrite }, (_, at) => childOf(base, first + at)).flatMap(
      (environment) =>
        [
          { kind: 'create', environment },
          { kind: 'set-parents', environment, parents: [base] },
        ] as const,
    );
    await environments.write({ operations });
  }
}

function childOf(base: string, index: number): string {
  return `${base}/${String(index).padStart(6, '0')}`;
}

async function baseWrites({ environments }: Client, round: number): Promise<string[]> {
  const timesMs: number[] = [];
  for (let at = 0; at < writes.warm + writes.measured; at++) {
    const startMs = performance.now();
    const { dependents } = await environments.set('small', { VARIABLE_0: `${round}${at}` }, { atomic: true });
    timesMs.push(performance.now() - startMs);
    assert.equal(dependents?.changed, 100);
  }
  return percentiles(timesMs.slice(writes.warm));
}

/** Both reads take turns, so that a change of the machine's speed affects both. */
async function readCosts({ environments }: Client, apiUs: () => number): Promise<string> {
  const forms = ['small', childOf('small', 0)].map((name) => ({ name, apiUs: [] as number[], callUs: [] as number[] }));
  for (let round = -reads.warmRounds; round < reads.rounds; round++) {
    for (const form of forms) {
      const [startUs, startMs] = [apiUs(), performance.now()];
      for (let call = 0; call < reads.calls; call++) await environments.get(form.name, { view: 'full' });
      if (round < 0) continue;
      form.callUs.push(((performance.now() - startMs) * 1_000) / reads.calls);
      form.apiUs.push((apiUs() - startUs) / reads.calls);
    }
  }
  const rowOf = (title: string, key: 'apiUs' | 'callUs'): string[] => {
    const [own, inherited] = forms.map((form) => quantile(form[key], 0.5));
    return [title, ...[own!, inherited!, inherited! / own!].map((value) => figure(value))];
  };
  return textTable(
    ['read of 50 secrets, µs', 'own', 'inherited', 'ratio'],
    [rowOf('whole call', 'callUs'), rowOf('API threads', 'apiUs')],
  );
}

/** Other writes start at an interval, also while earlier ones wait. */
async function propagation(client: Client, count: number): Promise<string[]> {
  const { environments, links } = client;
  const base = `base-${count}`;
  await createFamily(client, base, count);
  await environments.create(`${base}-other`);
  const startMs = performance.now();
  await environments.set(base, { VARIABLE_0: 'new' });
  const ended = links.wait(base).then(() => performance.now());
  const others: Promise<number>[] = [];
  while ((await Promise.race([ended, setTimeout(otherWritesIntervalMs, null)])) === null) {
    const sentMs = performance.now();
    others.push(environments.set(`${base}-other`, { A: String(sentMs) }).then(() => performance.now() - sentMs));
  }
  assert.equal((await environments.get(childOf(base, count - 1))).environment.version, 2);
  return [figure(count), figure(((await ended) - startMs) / 1_000), ...percentiles(await Promise.all(others))];
}

function percentiles(timesMs: readonly number[]): string[] {
  return [0.5, 0.99].map((share) => figure(quantile(timesMs, share)));
}
