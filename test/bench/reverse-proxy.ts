import { randomBytes } from 'node:crypto';

import type { Client } from '@env-cli/client';
import { parseLoginLink } from '@env-cli/connections';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd, endScope } from '../kit/lifetime.ts';
import { cliCommand } from '../kit/user.ts';
import { plainProxyFlags } from '../api/proxy/proxied-cluster.ts';
import { useRealProxy } from '../api/proxy/real-proxies.ts';
import { commandLoad } from './command-load.ts';
import { median } from './measurement.ts';
import { markedOf } from './production.ts';
import { figure, textTable } from './text-table.ts';

const [warmRounds, rounds, roundMs] = [2, 9, 1_500];
const [environmentCount, secretCount, concurrentCount] = [100, 50, 128];

/** Measures the way through nginx beside the gRPC port, at one member with TLS, a token, encryption and the audit log. */
export async function measureReverseProxy(): Promise<string> {
  try {
    const cluster = await useCluster({
      needs: 'speed',
      access: true,
      http: true,
      memberFlags: () => plainProxyFlags('https://localhost'),
    });
    const proxy = await useRealProxy('nginx', [Number(new URL(cluster.origins[0]!).port)]);
    const environments = Array.from({ length: environmentCount }, (_, n) => ({
      name: `bench/${n}`,
      values: Object.fromEntries(
        Array.from({ length: secretCount }, (_value, at) => [`SECRET_${at}`, `${n}-${at}-`.padEnd(64, 'x')]),
      ),
    }));
    for (const { name, values } of environments) await cluster.client.environments.create(name, { variables: markedOf(values) });
    const direct = await cluster.addService('app', 'consumer bench/');
    const users = [
      direct,
      direct.with({ env: { ENV_CLI_ENDPOINT: `https://localhost:${proxy.port}`, ENV_CLI_CA: proxy.caFile } }),
    ];
    const clients = await Promise.all(users.map((user) => user.client()));
    const [program = '', cli = ''] = cliCommand;
    const exports = users.map(({ env }) =>
      closedAtEnd(
        commandLoad({ program, argumentsFor: (name) => [cli, 'export', name, '--reveal'], env, onCalls: () => {} }, environments),
      ),
    );
    const rows = [
      [`reads of the SDK per second, ${concurrentCount} at a time`, ...(await inTurns(clients, readsPerSecond))],
      ['ms of env-cli export', ...(await inTurns(exports, async (load) => (await load.measure(roundMs)).p50Ms))],
    ];
    const { url } = await cluster.client.people.invite('bob', {
      grants: [{ role: 'consumer', namespace: 'default', environments: 'bench/' }],
    });
    const { token } = await cluster.client.people.logIn({ secret: parseLoginLink(url)!.secret, loginSecret: randomBytes(32) });
    const person = await direct.with({ env: { ENV_CLI_TOKEN: token } }).client();
    return [
      textTable([`${secretCount} secrets`, 'direct', 'through nginx', 'ratio'], rows),
      textTable(
        ['', "a service's token", 'a login', 'ratio'],
        [['direct reads per second', ...(await inTurns([clients[0]!, person], readsPerSecond))]],
      ),
    ].join('\n\n');
  } finally {
    await endScope();
  }
}

/** The medians of both ways, and of their ratios. The ways take turns, so that a change of the machine's speed affects both. */
async function inTurns<Way>([direct, proxied]: readonly Way[], measure: (way: Way) => Promise<number>): Promise<string[]> {
  const results: number[][] = [];
  for (let round = -warmRounds; round < rounds; round++) {
    const [first, second] = [await measure(direct!), await measure(proxied!)];
    if (round >= 0) results.push([first, second, second / first]);
  }
  return [0, 1, 2].map((at) => figure(median(results.map((result) => result[at]!))));
}

async function readsPerSecond({ environments }: Client): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const read = async (): Promise<void> => {
    while (performance.now() - startMs < roundMs) await environments.get(`bench/${count++ % environmentCount}`, { view: 'full' });
  };
  await Promise.all(Array.from({ length: concurrentCount }, read));
  return (1_000 * count) / (performance.now() - startMs);
}
