import { once } from 'node:events';
import { type AddressInfo, connect as connectTcp, createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect } from '@env-cli/client';
import { eventually, until } from '@env-cli/support/testing';

import { LocalCluster } from '../support/cluster.ts';
import { textTable } from './text-table.ts';

const clientsCount = 48;
/** Each client reads this often for one row. */
const roundsCount = 40;
const roundPauseMs = 100;
const places = { leader: 1, oldReader: 2, newReader: 3 } as const;
/** A slow machine must not make a client try another address. */
const patience = { timeoutMs: 120_000, connectTimeoutMs: 120_000, attemptMs: 60_000 };

/** Gives new connections to its targets in turns. Like a Service of Kubernetes, it knows nothing about their load. */
class Balancer {
  readonly ports: number[] = [];
  #count = 0;
  readonly server = createServer({ noDelay: true }, (client) => {
    const member = connectTcp({ host: '127.0.0.1', port: this.ports[this.#count++ % this.ports.length]!, noDelay: true });
    client.on('error', () => member.destroy()).pipe(member);
    member.on('error', () => client.destroy()).pipe(client);
  });
}

/** Clients that read and watch one environment, which changes in each round. */
class Fleet {
  readonly clients: Client[] = [];
  readonly totals = { reads: 0, failedReads: 0, changes: 0, wrongEvents: 0, interruptions: 0 };
  readonly #admin: Client;
  /** By client: the last change that it has seen. Infinity after its watch has failed. */
  readonly #seen: number[] = [];

  constructor(admin: Client) {
    this.#admin = admin;
  }

  async follow(client: Client, startRevision: number): Promise<void> {
    const at = this.clients.push(client) - 1;
    const onInterrupted = (): number => this.totals.interruptions++;
    this.#seen[at] = 0;
    try {
      for await (const event of client.environments.watch({ name: 'app', startRevision, onInterrupted })) {
        for (const { variables } of event.kind === 'changes' ? event.changes : []) {
          const value = Number(variables[0]?.after?.value);
          if (value !== this.#seen[at] + 1) this.totals.wrongEvents++;
          this.#seen[at] = value;
        }
      }
    } catch {
      this.totals.wrongEvents++;
      this.#seen[at] = Infinity;
    }
  }

  /** Returns the ids of the members that served the reads. */
  async round(): Promise<number[]> {
    const change = this.#admin.environments.set('app', { N: String(++this.totals.changes) });
    const reads = Promise.allSettled(this.clients.map((client) => client.environments.get('app')));
    const [results] = await Promise.all([reads, change, pause(roundPauseMs)]);
    const ids = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.header.memberId] : []));
    this.totals.reads += results.length;
    this.totals.failedReads += results.length - ids.length;
    return ids;
  }

  async runDuring(work: Promise<unknown>): Promise<void> {
    const state = { isDone: false };
    const end = (): boolean => (state.isDone = true);
    work.then(end, end);
    while (!state.isDone) await this.round();
    await work;
  }

  async caughtUp(): Promise<void> {
    await until(() => this.#seen.every((value) => value >= this.totals.changes));
  }
}

async function watchesAt(cluster: LocalCluster, id: number): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${cluster.member(id).metricsPort}/metrics`).catch(() => null);
  return /^env_cli_watches (\d+)/m.exec((await response?.text()) ?? '')?.[1] ?? '0';
}

/**
 * Adds a second reader behind a TCP balancer, removes the first one, and reports where reads and watches go.
 * Half of the clients have `followLeader: false`. `ageMs` replaces the five minutes of `server.connection_age_max`.
 */
export async function readersReport({ ageMs = 20_000, sdk = { connect } } = {}): Promise<string> {
  const cluster = await LocalCluster.create({ memberCount: 1, spareCount: 2, flags: [`--connection-age-max=${ageMs}ms`] });
  const admin = await connect(cluster.member(places.leader).apiAddress, { ...patience, lazy: true });
  const [balancer, fleet] = [new Balancer(), new Fleet(admin)];
  const addReader = async (memberId: number): Promise<void> => {
    const { peerAddress, apiAddress } = cluster.joinMember(memberId, memberId);
    await eventually('a new reader', () => admin.cluster.addMember({ memberId, peerAddress, learner: true }));
    await cluster.ready();
    balancer.ports.push(Number(apiAddress.split(':')[1]));
  };
  const measure = async (step: string): Promise<string[]> => {
    const served: number[] = [];
    for (let round = 0; round < roundsCount; round++) served.push(...(await fleet.round()));
    await fleet.caughtUp();
    const cell = async (id: number): Promise<string> =>
      `${served.filter((by) => by === id).length} / ${await watchesAt(cluster, id)}`;
    return [step, ...(await Promise.all(Object.values(places).map(cell)))];
  };
  try {
    cluster.startMember(places.leader);
    await cluster.ready();
    const { revision } = await admin.environments.create('app');
    await addReader(places.oldReader);
    await once(balancer.server.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(balancer.server.address() as AddressInfo).port}`;
    for (let at = 0; at < clientsCount; at++)
      void fleet.follow(await sdk.connect(address, { ...patience, followLeader: at % 2 === 0 }), revision + 1);

    const rows = [await measure('one reader')];
    await addReader(places.newReader);
    await fleet.runDuring(pause(2 * ageMs));
    rows.push(await measure('two periods after the addition'));
    const { interruptions } = fleet.totals;
    balancer.ports.shift();
    await fleet.runDuring(
      admin.cluster.removeMember(places.oldReader).then(() => cluster.exited(places.oldReader, patience.timeoutMs)),
    );
    rows.push(await measure('after the removal'));

    const { reads, failedReads, changes, wrongEvents } = fleet.totals;
    return [
      `${clientsCount} clients behind a balancer; connections last at most ${ageMs / 1_000} s`,
      textTable(['reads / watches', 'leader', 'old reader', 'new reader'], rows),
      `failed reads: ${failedReads} of ${reads}`,
      `lost or repeated events: ${wrongEvents} of ${changes * clientsCount}`,
      `interruptions before the removal: ${interruptions}`,
    ].join('\n');
  } finally {
    await Promise.all([admin, ...fleet.clients].map((client) => client.close()));
    balancer.server.close();
    await cluster.close();
  }
}
