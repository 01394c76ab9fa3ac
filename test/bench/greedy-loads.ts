import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';

import type { Client } from '@env-cli/client';

import { type Build, sdkOf } from './build.ts';

/** What the other program gets at its start. It has rights only for {@link folder}. */
export interface GreedyStart {
  readonly sdk: Build;
  readonly addresses: string;
  readonly httpAddress: string;
  readonly caFile: string;
  readonly token: string;
  /** Keeps this number of calls in flight, or starts calls at a fixed rate whether or not they end. */
  readonly offer: { readonly inFlight: number } | { readonly perSecond: number };
}

export const folder = 'other/';
export const environmentsCount = 500;
export const nameOf = (n: number): string => `${folder}${n % environmentsCount}`;
export const secretsOf = (n: number): Record<string, { value: string; secret: true }> =>
  Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`SECRET_${at}`, { value: `${n}`.padEnd(64, 'x'), secret: true }]));

export async function clientOf({ sdk, addresses, caFile, token }: Omit<GreedyStart, 'offer' | 'httpAddress'>): Promise<Client> {
  return (await sdkOf(sdk)).connect(addresses, { tls: { caFile }, credentials: () => Promise.resolve(token) });
}

const full = { view: 'full', consistency: 'strong' } as const;
let agent: Agent | undefined;

/** Resolves if the response has the expected status. */
function overHttp({ httpAddress, caFile, token }: GreedyStart, method: string, body: object, expected = 200): Promise<void> {
  agent ??= new Agent({ keepAlive: true, ca: readFileSync(caFile) });
  const options = { method: 'POST', agent, headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' } };
  return new Promise((resolve, reject) => {
    request(`https://${httpAddress}/envcli.v1.Environments/${method}`, options, (response) => {
      response.resume().on('error', reject);
      response.on('end', () => (response.statusCode === expected ? resolve() : reject(new Error(`HTTP ${response.statusCode}`))));
    })
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

/** The call number `n` of each faulty program. */
export const loads = {
  lists: (client) =>
    client.environments
      .list({ prefix: folder, ...full })
      .pages()
      .next(),
  reads: (client, n) => client.environments.get(nameOf(n), full),
  writes: (client, n) => client.environments.set(nameOf(n), secretsOf(n)),
  'leaked clients': async (_client, n, start) => (await clientOf(start)).environments.get(nameOf(n)),
  'large values': (client, n) => client.environments.set(nameOf(0), { LARGE: `${n}`.padEnd(200_000, 'x') }),
  'expired token': (_client, n, start) => overHttp(start, 'Get', { name: nameOf(n) }, 401),
  watches: async (client, n) => {
    const watch = client.environments.watch({ name: nameOf(n), view: 'full', startRevision: 1 });
    await watch.next().finally(() => watch.return());
  },
  previews: (client, n) => client.environments.set(nameOf(n), secretsOf(n), { dryRun: true }),
  'audit searches': async (client, n) => {
    let count = 0;
    for await (const { records } of client.access.audit({ namespace: 'default', environment: nameOf(n) }))
      count += records.length;
    return count;
  },
  'HTTP reads': (_client, n, start) => overHttp(start, 'Get', { name: nameOf(n), options: { view: 'VIEW_FULL' } }),
  'HTTP lists': (_client, _n, start) => overHttp(start, 'List', { prefix: folder, options: { view: 'VIEW_FULL' } }),
} satisfies Record<string, (client: Client, n: number, start: GreedyStart) => Promise<unknown>>;

export type LoadName = keyof typeof loads;
