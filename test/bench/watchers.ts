import { type Client, connect } from '@env-cli/client';

import type { LocalCluster } from '../support/cluster.ts';
import { tlsOf } from './access-cost.ts';
import { adminName } from './access-rules.ts';
import { ownBuild } from './build.ts';
import { startWithTls } from './production-ours.ts';
import { createCertificates } from './production.ts';

export const replyMsMax = 240_000;
const tokensAtOnce = 50;

/** A cluster in the production configuration, and services that can read the folder `watched/`. */
export interface WatchedCluster {
  readonly cluster: LocalCluster;
  readonly admin: Client;
  readonly caFile: string;
  /** Each service has its own. With one identity for all connections, the audit log would merge most records. */
  readonly tokens: readonly string[];
}

export async function withWatchedCluster<Result>(
  directory: string,
  { services, heapMib }: { readonly services: number; readonly heapMib: number | null },
  work: (watched: WatchedCluster) => Promise<Result>,
): Promise<Result> {
  const { certs } = await createCertificates(directory);
  const tls = tlsOf(certs, adminName);
  const nodeFlags = heapMib === null ? [] : [`--max-old-space-size=${heapMib}`];
  const cluster = await startWithTls(ownBuild, { directory, certs }, () => nodeFlags);
  try {
    const admin = await connect(cluster.addresses, { tls, timeoutMs: replyMsMax, connectTimeoutMs: replyMsMax });
    try {
      return await work({ cluster, admin, caFile: tls.caFile!, tokens: await createServices(admin, services) });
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
