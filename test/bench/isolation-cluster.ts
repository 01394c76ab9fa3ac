import { readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { type Client, connect } from '@env-cli/client';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { FaultyDisk } from '../consensus/faults/faulty-disk.ts';
import { type ClusterOptions, type LocalCluster, loopback } from '../support/cluster.ts';
import type { Build } from './build.ts';
import type { IsolationCase } from './isolation-cases.ts';
import { environmentsCount, folder, nameOf, secretsOf } from './greedy-loads.ts';
import { startWithTls } from './production-ours.ts';
import { adminName, createCertificates, tlsOf } from './production.ts';

export const serviceEnvironment = 'shop/prod';

/** Three members with TLS and access control, and the data of the services `shop` and `other`. */
export interface SharedCluster extends AsyncDisposable {
  readonly cluster: LocalCluster;
  readonly admin: Client;
  /** Empty unless a disk is to hang. */
  readonly disks: readonly FaultyDisk[];
  readonly caFile: string;
  readonly httpAddresses: readonly string[];
}

export async function startShared(
  build: Build,
  directory: string,
  { filesMax, hangs }: Pick<IsolationCase, 'filesMax' | 'hangs'> = {},
): Promise<SharedCluster> {
  await using stack = new AsyncDisposableStack();
  stack.defer(() => rmSync(directory, { recursive: true, force: true }));
  const { certs } = await createCertificates(directory);
  const httpAddresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const disks = hangs === undefined ? [] : [1, 2, 3].map((id) => new FaultyDisk(resolve(directory), `disk-${id}`));
  const options: ClusterOptions = {
    network: { ...loopback, launcherOf: () => (filesMax === undefined ? [] : ['prlimit', `--nofile=${filesMax}`]) },
    memberEnv: (id) => disks[id - 1]?.env ?? {},
  };
  const cluster = await startWithTls(build, { directory, certs, httpAddresses }, () => [], options);
  stack.defer(() => cluster.close());
  const admin = await connect(cluster.addresses, { tls: tlsOf(certs, adminName), timeoutMs: 30_000 });
  stack.defer(() => admin.close());
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: 'service:default/shop', role: 'maintainer', namespace: 'default', environments: 'shop/' } },
    { give: { subject: 'service:default/other', role: 'maintainer', namespace: 'default', environments: folder } },
    { give: { subject: 'service:default/other', role: 'auditor', namespace: '*', environments: '' } },
    { setMode: 'on' },
  ]);
  const names = [serviceEnvironment, ...Array.from({ length: environmentsCount }, (_, n) => nameOf(n))];
  await Promise.all(names.map((name, n) => admin.environments.set(name, secretsOf(n), { createIfAbsent: true })));
  const started = stack.move();
  return {
    cluster,
    admin,
    disks,
    httpAddresses,
    caFile: join(certs, 'ca.pem'),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/** The anonymous memory of each member that still runs, in MiB. */
export function memoriesOf({ members }: LocalCluster): number[] {
  return members.flatMap(({ process: child }) => {
    if (child === null || child.exitCode !== null || child.signalCode !== null) return [];
    return Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1]) / 1024;
  });
}
