import { globSync } from 'node:fs';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { Consistency, View } from '@env-cli/wire';

import { LocalCluster } from '../support/cluster.ts';
import { tlsOf } from './access-cost.ts';
import { adminName, callerName } from './access-rules.ts';
import { type Build, sdkOf } from './build.ts';
import type { System } from './load.ts';
import type { OurCluster } from './our-cluster.ts';
import { checkAudit, createCertificates, newSecrets, type Secret, secretWrites } from './production.ts';
import { environmentsMethod, type HttpsRequests, httpsRequest, withLength } from './requests.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import { isWrite, type OurRun } from './workloads.ts';

/** Starts three members with TLS and access control. Encryption and the audit log are on by default. Loads use the token of a service. */
export async function startProduction(
  build: Build,
  { directory, generator }: UnaryGenerator,
  nodeFlags: (memberId: number) => readonly string[] = () => [],
): Promise<System<OurRun> & Pick<OurCluster, 'cluster' | 'leaderId'>> {
  const { certs, ca } = await createCertificates(directory);
  const { connect } = await sdkOf(build);
  const cluster = await startWithTls(build, { directory, certs }, nodeFlags);
  const asAdmin = async <Result>(work: (admin: Client) => Promise<Result>): Promise<Result> => {
    const admin = await connect(cluster.addresses, { tls: tlsOf(certs, adminName), timeoutMs: 60_000 });
    try {
      return await work(admin);
    } finally {
      await admin.close();
    }
  };
  try {
    const secrets = newSecrets();
    const token = await asAdmin((admin) => prepare(admin, secrets));
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/grpc', te: 'trailers' };
    const revision = async (): Promise<number> =>
      (await asAdmin((admin) => admin.environments.get(secrets[0]!.name))).header.revision;
    const leaderId = async (): Promise<number> => (await asAdmin((admin) => admin.cluster.status())).leaderId;
    const firstRevision = await revision();
    const pids = cluster.members.flatMap((member) => member.process?.pid ?? []);
    const calls = { reads: 0, writes: 0 };
    return {
      cluster,
      pids,
      leaderId: await leaderId(),
      async open(run) {
        const kind = isWrite(run.operation) ? 'writes' : 'reads';
        const onCalls = (count: number): void => void (calls[kind] += count);
        const target = { leaderAddress: cluster.member(await leaderId()).apiAddress, pids, onCalls };
        const requests = kind === 'writes' ? writeRequests() : readRequests(secrets);
        return unaryLoad(target, { ca, method: 'POST', headers, requests }, run, { generator, directory });
      },
      async check() {
        const revisions = (await revision()) - firstRevision;
        const changes = `${calls.writes} writes made ${revisions} revisions`;
        if (revisions < calls.writes) throw new Error(changes);
        // A member that stops records the counts of its last minute.
        await Promise.all(cluster.members.map(({ id }) => cluster.end(id, 'SIGTERM')));
        const files = cluster.members.flatMap(({ dataDir }) => globSync(join(dataDir, 'audit', '*.jsonl')));
        return `${await checkAudit(files, calls.reads, ourReveals)}; ${changes}`;
      },
      close: () => cluster.close(),
    };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

/** Starts three members that accept certificates and tokens. */
export function startWithTls(
  build: Build,
  { directory, certs }: { readonly directory: string; readonly certs: string },
  nodeFlags: (memberId: number) => readonly string[],
): Promise<LocalCluster> {
  return LocalCluster.start({
    program: () => build.member,
    directory,
    nodeFlags,
    flags: [`--tls-ca=${certs}/ca.pem`, '--client-certificates=optional'],
    memberFlags: (id) => [`--tls-cert=${certs}/member-${id}.pem`, `--tls-key=${certs}/member-${id}-key.pem`],
  });
}

/** Returns the token. */
async function prepare(admin: Client, secrets: readonly Secret[]): Promise<string> {
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: `service:default/${callerName}`, role: 'maintainer', namespace: 'default', environments: 'bench/' } },
    { setMode: 'on' },
  ]);
  await Promise.all(
    secrets.map(({ name, value }) => admin.environments.set(name, { VALUE: { value, secret: true } }, { createIfAbsent: true })),
  );
  return (await admin.identities.createToken(callerName)).token;
}

function writeRequests(): HttpsRequests['requests'] {
  const { path, requestSerialize } = environmentsMethod('Write');
  return secretWrites().map(({ name, value }) => {
    const operations = [{ environment: name, set: { variables: [{ name: 'VALUE', value, secret: true }] } }];
    return httpsRequest({ path, body: frameOf(requestSerialize({ operations })) });
  });
}

function readRequests(secrets: readonly Secret[]): HttpsRequests['requests'] {
  const { path, requestSerialize } = environmentsMethod('Get');
  const options = { consistency: Consistency.STRONG, view: View.FULL };
  return secrets.map(({ name, value }) =>
    httpsRequest({ path, body: frameOf(requestSerialize({ name, options })), expected: value }),
  );
}

/** The first byte of a gRPC message states that it is not compressed. */
function frameOf(message: Buffer): Buffer {
  return Buffer.concat([Buffer.alloc(1), withLength(message)]);
}

export function ourReveals(line: string): number {
  const { verb, outcome, count = 1 } = JSON.parse(line) as { verb?: string; outcome?: string; count?: number };
  return verb === 'reveal' && outcome === 'allowed' ? count : 0;
}
