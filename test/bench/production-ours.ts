import { globSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { Client } from '@env-cli/client';
import { formatConnection } from '@env-cli/connections';
import { Consistency, View } from '@env-cli/wire';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { type ClusterOptions, LocalCluster } from '../support/cluster.ts';
import { buildEnvCliRun } from '../support/env-cli-run.ts';
import { type Build, sdkOf } from './build.ts';
import { type Command, commandLoad } from './command-load.ts';
import type { System } from './load.ts';
import type { OurCluster } from './our-cluster.ts';
import {
  adminName,
  checkAudit,
  checkedValue,
  createCertificates,
  markedOf,
  type Secrets,
  secretWrites,
  seeder,
  tlsOf,
} from './production.ts';
import { environmentsMethod, type HttpsRequests, httpsRequest, withLength } from './requests.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import { isWrite, type OurRun } from './workloads.ts';

/** The service that makes the calls. */
const callerName = 'app';

/** Starts three members with TLS and access control. Encryption and the audit log are on by default. Loads use the token of a service. */
export async function startProduction(
  build: Build,
  { directory, generator }: UnaryGenerator,
  nodeFlags: (memberId: number) => readonly string[] = () => [],
): Promise<System<OurRun> & Pick<OurCluster, 'cluster' | 'leaderId'>> {
  const { certs, ca } = await createCertificates(directory);
  const { connect } = await sdkOf(build);
  const httpAddresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const cluster = await startWithTls(build, { directory, certs, httpAddresses }, nodeFlags);
  const asAdmin = async <Result>(work: (admin: Client) => Promise<Result>): Promise<Result> => {
    const admin = await connect(cluster.addresses, { tls: tlsOf(certs, adminName), timeoutMs: 60_000 });
    try {
      return await work(admin);
    } finally {
      await admin.close();
    }
  };
  try {
    const token = await asAdmin(prepare);
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/grpc', te: 'trailers' };
    const revision = async (): Promise<number> =>
      (await asAdmin((admin) => admin.environments.batchGet(['none']))).header.revision;
    const leaderId = async (): Promise<number> => (await asAdmin((admin) => admin.cluster.status())).leaderId;
    const firstRevision = await revision();
    const pids = cluster.members.flatMap((member) => member.process?.pid ?? []);
    const calls = { reads: 0, writes: 0 };
    const seed = seeder(async (environments) => {
      await asAdmin((admin) =>
        Promise.all(
          environments.map(({ name, values }) => admin.environments.set(name, markedOf(values), { createIfAbsent: true })),
        ),
      );
      calls.writes += environments.length;
    });
    return {
      cluster,
      pids,
      leaderId: await leaderId(),
      async open(run) {
        const kind = isWrite(run.operation) ? 'writes' : 'reads';
        const onCalls = (count: number): void => void (calls[kind] += count);
        const environments = await seed(run);
        const leader = cluster.member(await leaderId());
        const leaderAddress = leader.apiAddress;
        if (run.verb !== undefined) {
          const addresses = { endpoints: [leaderAddress], urls: [`https://${httpAddresses[leader.id - 1]}`] };
          const line = formatConnection({ ...addresses, namespace: 'default', tls: true, ca, systemCas: false, token });
          // The command line of an earlier build reads no connection.
          const single = { ENV_CLI_ENDPOINT: leaderAddress, ENV_CLI_CA: join(certs, 'ca.pem'), ENV_CLI_TOKEN: token };
          const env = { HOME: resolve(directory), ...(run.verb === 'env-cli-run' ? { ENV_CLI_CONNECTION: line } : single) };
          return commandLoad({ ...(await commandOf(build, run.verb)), env, onCalls }, environments);
        }
        if (run.overHttp) {
          const requests = environments.map((each, n) =>
            httpsRequest({ path: valuesPathOf(each), expected: checkedValue(each, n) }),
          );
          const target = { leaderAddress: httpAddresses[leader.id - 1]!, pids, onCalls };
          const { authorization } = headers;
          return unaryLoad(target, { ca, method: 'GET', headers: { authorization }, requests }, run, { generator, directory });
        }
        const requests = kind === 'writes' ? writeRequests(run) : readRequests(environments);
        const connectsTo = { leader: [leaderAddress], all: cluster.addresses.split(','), none: [] }[run.connectsTo ?? 'none'];
        return unaryLoad({ leaderAddress, pids, onCalls }, { ca, method: 'POST', headers, requests, connectsTo }, run, {
          generator,
          directory,
        });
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

/** `env-cli-run` is always from this clone, because earlier versions have none. */
async function commandOf(build: Build, verb: NonNullable<OurRun['verb']>): Promise<Pick<Command, 'program' | 'argumentsFor'>> {
  if (verb === 'env-cli-run') return { program: await buildEnvCliRun(), argumentsFor: (name) => [name, '--', 'env'] };
  const cli = join(build.directory, 'apps/cli/bin/env-cli.js');
  const end = verb === 'run' ? ['--', 'env'] : ['--reveal'];
  return { program: process.execPath, argumentsFor: (name) => [cli, verb, name, ...end] };
}

/** Starts three members that accept certificates and tokens. */
export function startWithTls(
  build: Build,
  {
    directory,
    certs,
    httpAddresses,
  }: { readonly directory: string; readonly certs: string; readonly httpAddresses?: readonly string[] },
  nodeFlags: (memberId: number) => readonly string[] = () => [],
  further: ClusterOptions = {},
): Promise<LocalCluster> {
  return LocalCluster.start({
    ...further,
    node: build.node,
    program: () => build.member,
    directory,
    nodeFlags,
    flags: [`--tls-ca=${certs}/ca.pem`, '--client-certificates=optional'],
    memberFlags: (id) => [
      `--tls-cert=${certs}/member-${id}.pem`,
      `--tls-key=${certs}/member-${id}-key.pem`,
      ...(httpAddresses ? [`--http-listen=${httpAddresses[id - 1]}`] : []),
    ],
  });
}

/** Returns the token. */
async function prepare(admin: Client): Promise<string> {
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: `service:default/${callerName}`, role: 'maintainer', namespace: 'default', environments: 'bench/' } },
    { setMode: 'on' },
  ]);
  return (await admin.identities.createToken(callerName)).token;
}

function writeRequests(run: OurRun): HttpsRequests['requests'] {
  const { path, requestSerialize } = environmentsMethod('Write');
  return secretWrites(run).map(({ name: environment, values }) => {
    const variables = Object.entries(values).map(([name, value]) => ({ name, value, secret: true }));
    const operations = [{ environment, set: { variables } }];
    return httpsRequest({ path, body: frameOf(requestSerialize({ operations })) });
  });
}

function readRequests(environments: readonly Secrets[]): HttpsRequests['requests'] {
  const { path, requestSerialize } = environmentsMethod('Get');
  const options = { consistency: Consistency.STRONG, view: View.FULL };
  return environments.map((each, n) =>
    httpsRequest({ path, body: frameOf(requestSerialize({ name: each.name, options })), expected: checkedValue(each, n) }),
  );
}

/** The request of the SDK for Go. */
function valuesPathOf({ name }: Secrets): string {
  return `/v1/environments/${encodeURIComponent(name)}?format=json&consistency=strong&namespace=default&wait=0`;
}

/** The first byte of a gRPC message states that it is not compressed. */
function frameOf(message: Buffer): Buffer {
  return Buffer.concat([Buffer.alloc(1), withLength(message)]);
}

export function ourReveals(line: string): number {
  const { verb, outcome, count = 1 } = JSON.parse(line) as { verb?: string; outcome?: string; count?: number };
  return verb === 'reveal' && outcome === 'allowed' ? count : 0;
}
