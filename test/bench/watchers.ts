import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';

import type { LocalCluster } from '../support/cluster.ts';
import { type Build, ownBuild } from './build.ts';
import type { BenchOptions } from './options.ts';
import { startWithTls } from './production-ours.ts';
import { adminName, createCertificates, tlsOf } from './production.ts';

export const replyMsMax = 240_000;
const tokensAtOnce = 50;

/** A cluster in the production configuration, and services that can read the folder `watched/`. */
export interface WatchedCluster {
  /** Of the members, and of the SDK of the services. */
  readonly build: Build;
  readonly cluster: LocalCluster;
  readonly admin: Client;
  readonly caFile: string;
  /** Each service has its own. With one identity for all connections, the audit log would merge most records. */
  readonly tokens: readonly string[];
}

type Measure = (watched: WatchedCluster) => Promise<string>;

/** Measures this build, and then the other one, each on a new cluster. Returns their reports. */
export async function measureWatched(
  data: string,
  { services, against }: Pick<BenchOptions, 'against'> & { readonly services: number },
  work: Measure,
): Promise<string> {
  const own = await withWatchedCluster(join(data, 'ours'), ownBuild, services, work);
  if (against === null) return own;
  return `${own}\n\nThe build in ${against.directory}:\n${await withWatchedCluster(join(data, 'other'), against, services, work)}`;
}

async function withWatchedCluster(directory: string, build: Build, services: number, work: Measure): Promise<string> {
  const { certs } = await createCertificates(directory);
  const tls = tlsOf(certs, adminName);
  const cluster = await startWithTls(build, { directory, certs });
  try {
    const admin = await connect(cluster.addresses, { tls, timeoutMs: replyMsMax, connectTimeoutMs: replyMsMax });
    try {
      return await work({ build, cluster, admin, caFile: tls.caFile!, tokens: await createServices(admin, services) });
    } finally {
      await admin.close();
    }
  } finally {
    await cluster.close();
  }
}

/** Turns access control on, and returns the tokens. */
async function createServices(admin: Client, count: number): Promise<string[]> {
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: 'service:default/watcher/*', role: 'consumer', namespace: 'default', environments: 'watched/' } },
    { setMode: 'on' },
  ]);
  const tokens: string[] = [];
  while (tokens.length < count) {
    const length = Math.min(tokensAtOnce, count - tokens.length);
    const created = Array.from({ length }, (_, n) => admin.identities.createToken(`watcher/${tokens.length + n}`));
    tokens.push(...(await Promise.all(created)).map(({ token }) => token));
  }
  return tokens;
}

/** The newest term that the leader reports. Each election starts a new one. */
export async function leaderTerm(admin: Client): Promise<number> {
  return (await admin.cluster.status()).term;
}
