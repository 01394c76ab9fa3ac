import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { loadavg } from 'node:os';
import { setTimeout } from 'node:timers/promises';

import { connect } from '@env-cli/client';
import { Environments, grpcService, View } from '@env-cli/wire';
import { Client, credentials } from '@grpc/grpc-js';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { HttpUser, type Sent, writeOf } from '../api/http/requests.ts';
import { LocalCluster, type MemberProcess } from '../support/cluster.ts';
import { quantile } from './quantile.ts';
import { figure, textTable } from './text-table.ts';
import { mainThreadUs } from './thread-time.ts';

const waitingCount = 9_000;
const loadMs = 60_000;
const readIntervalMs = 10;
const cost = { warmRounds: 4, rounds: 9, calls: 1_000, clients: 8 } as const;

const { path, requestSerialize, responseDeserialize } = grpcService(Environments)['Get']!;
const request = { name: 'web', options: { view: View.FULL } };

interface Leader {
  readonly member: MemberProcess;
  readonly user: HttpUser;
  /** A strong read over gRPC. */
  readonly read: () => Promise<void>;
}

/** Measures the cost of the HTTP API, and its effect on gRPC and on consensus. All calls go to the leader of three members. */
export async function measureHttp(directory: string): Promise<string> {
  const ports = await freePorts(3);
  const cluster = await LocalCluster.start({ directory, memberFlags: (id) => [`--http-listen=127.0.0.1:${ports[id - 1]}`] });
  const admin = await connect(cluster.addresses, { lazy: true });
  try {
    const { leaderId, term } = await admin.cluster.status();
    const member = cluster.member(leaderId!);
    const user = new HttpUser(`http://127.0.0.1:${ports[member.id - 1]}`);
    const client = new Client(member.apiAddress, credentials.createInsecure());
    const read = (): Promise<void> =>
      new Promise((resolve, reject) =>
        client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) =>
          error ? reject(error) : resolve(),
        ),
      );
    const values = Object.fromEntries(
      Array.from({ length: 20 }, (_, n) => [`${n < 5 ? 'SECRET' : 'PLAIN'}_${n}`, 'x'.repeat(32)]),
    );
    await user.call('Environments/Write', writeOf('create', 'web', values));
    const reports = [await costsOf({ member, user, read }), await readsUnderLoad({ member, user, read })];
    client.close();
    return `${reports.join('\n\n')}\nElections: ${(await admin.cluster.status()).term - term}. Load of the machine: ${figure(loadavg()[0]!)}.`;
  } finally {
    await admin.close();
    await cluster.close();
  }
}

/** The forms take turns, so that a change of the machine's speed affects all of them. */
async function costsOf({ member, user, read }: Leader): Promise<string> {
  const sending =
    (target: string, sent: Sent, status = 200) =>
    async (): Promise<void> =>
      assert.equal((await user.send(target, sent)).status, status);
  const [values, headers] = ['/v1/environments/web', { 'x-env-cli': 'true' }];
  const { etag } = (await user.send(values, { headers })).headers;
  const forms = Object.entries({
    gRPC: read,
    binary: sending(path, { body: requestSerialize(request), headers: { 'content-type': 'application/proto' } }),
    JSON: sending(path, { body: JSON.stringify(request), headers: { 'content-type': 'application/json' } }),
    values: sending(values, { headers }),
    Vault: sending('/v1/secret/data/web', { headers: { 'x-vault-token': 'trial' } }),
    'values, 304': sending(values, { headers: { ...headers, 'if-none-match': etag! } }, 304),
  }).map(([name, call]) => ({ name, call, timesUs: [] as number[] }));
  for (let round = -cost.warmRounds; round < cost.rounds; round++) {
    for (const { call, timesUs } of forms) {
      const startUs = mainThreadUs(member.process!.pid!);
      const run = async (): Promise<void> => {
        for (let n = 0; n < cost.calls / cost.clients; n++) await call();
      };
      await Promise.all(Array.from({ length: cost.clients }, run));
      if (round >= 0) timesUs.push((mainThreadUs(member.process!.pid!) - startUs) / cost.calls);
    }
  }
  const grpcUs = quantile(forms[0]!.timesUs, 0.5);
  const rows = forms.map(({ name, timesUs }) => [name, figure(quantile(timesUs, 0.5)), figure(quantile(timesUs, 0.5) / grpcUs)]);
  return textTable(['Get', 'µs of the API thread', '× gRPC'], rows);
}

async function readsUnderLoad({ member, user, read }: Leader): Promise<string> {
  const child = fork(new URL('./http-load-child.ts', import.meta.url), [user.origin, String(waitingCount)]);
  const exited = once(child, 'exit').then(() => assert.fail('the load has ended'));
  const nextMessage = async (): Promise<unknown> => (await Promise.race([once(child, 'message'), exited]))[0];
  try {
    await nextMessage();
    const waiting = await latenciesOf(read, loadMs / 6);
    child.send('start');
    const loaded = await latenciesOf(read, loadMs);
    const metrics = await (await fetch(`http://${member.metricsHost}:${member.metricsPort}/metrics`)).text();
    const [woken] = await Promise.all([
      latenciesOf(read, loadMs / 3),
      user.call('Environments/Write', writeOf('set', 'web', { A: '1' })),
    ]);
    child.send('report');
    return [
      textTable(
        ['gRPC reads, ms', 'p50', 'p99', 'max'],
        [
          [`${waitingCount} waiting requests`, ...waiting],
          ['the same, with the largest requests', ...loaded],
          ['the same, after a change for all of them', ...woken],
        ],
      ),
      ...(metrics.match(/^env_cli_(?:http_requests_open|process_resident_memory_bytes) .*/gm) ?? []),
      `HTTP responses: ${JSON.stringify(await nextMessage())}`,
    ].join('\n');
  } finally {
    child.kill('SIGKILL');
  }
}

/** Reads start at an interval, also while earlier ones wait. */
async function latenciesOf(read: Leader['read'], durationMs: number): Promise<string[]> {
  const reads: Promise<number>[] = [];
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await setTimeout(readIntervalMs)) {
    const startMs = performance.now();
    reads.push(
      read().then(
        () => performance.now() - startMs,
        () => Infinity,
      ),
    );
  }
  const latencies = await Promise.all(reads);
  return [0.5, 0.99, 1].map((share) => figure(quantile(latencies, share)));
}
