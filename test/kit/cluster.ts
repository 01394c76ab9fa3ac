import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { bundledMember, type ClusterOptions, LocalCluster, smallFiles } from '../support/cluster.ts';
import { isFullRun } from '../support/full-run.ts';
import { useFolder } from './folder.ts';
import { atEnd, closedAtEnd } from './lifetime.ts';
import { runProgram } from './program.ts';
import { User, userAt } from './user.ts';

/** The reason for members that are processes. `threads` includes all work in the background. With `disks` or `speed`, files and V8 keep their default settings. */
type Need = 'signals' | 'disks' | 'speed' | 'threads' | 'mirrors' | 'keys';

/** Without any option, the cluster is the real API in this process, on a state in memory. With `--full`, it is always a process. */
export interface KitOptions extends Omit<ClusterOptions, 'memberCount' | 'memberFlags' | 'directory'> {
  /** Defaults to 1. */
  readonly members?: number;
  readonly needs?: Need;
  /** Members have certificates. Clients may have one, or with `required` must. */
  readonly tls?: boolean | 'required';
  /** Turns on TLS and access control. The administrator may do everything. */
  readonly access?: boolean;
  /** The name of the administrator. Defaults to `admin`. */
  readonly admin?: string;
  /** More people with certificates, each with grants such as `developer shop/`. */
  readonly users?: Readonly<Record<string, readonly string[]>>;
  /** Members serve the HTTP API at {@link Cluster.origins}. */
  readonly http?: boolean;
  /** Additional flags for one member. Called at each start. */
  readonly memberFlags?: (memberId: number, site: Site) => readonly string[];
  /** With false, the test starts the members. */
  readonly starts?: boolean;
}

/** What is known of a cluster before its members start. */
interface Site {
  /** For the files of the test. It is also the home of all users. */
  readonly folder: string;
  /** The HTTP address of each member, if the cluster has the option `http`. */
  readonly origins: readonly string[];
  /** The path of a file of `env-cli certs`, such as `ca`, `member-1` or `user-lea-key`. */
  readonly pem: (name: string) => string;
}

/** All functions work without their object. */
export interface Cluster extends Site {
  /** The API addresses, separated by commas. */
  readonly addresses: string;
  /** The members, to stop and start them or to read their logs. Throws for a cluster in memory. */
  readonly processes: LocalCluster;
  readonly admin: User;
  /** The administrator's client. */
  readonly client: Client;
  /** A person of the option `users` or of {@link addUser}. With null, a caller without a credential. */
  readonly as: (name: string | null) => User;
  readonly addUser: (name: string, ...grants: readonly string[]) => Promise<User>;
  /** Creates a token for a service in the default namespace, and gives it grants such as `consumer shop/prod`. */
  readonly addService: (name: string, ...grants: readonly string[]) => Promise<User>;
  /** Replaces the data of all members by a backup, and starts them. Returns the output of the restore for the first member. */
  readonly restore: (backup: string, ...flags: readonly string[]) => Promise<string>;
}

const roleWithoutScope = /^(?:viewer|consumer|editor|developer|maintainer)(?=$| -)/;

/** Starts a cluster that ends with the running test, block or file. A failed test shows the last lines of the members' logs. */
export async function useCluster(options: KitOptions = {}): Promise<Cluster> {
  const { members = 1, spareCount = 0, access = false, tls = access, admin: adminName = 'admin', users = {} } = options;
  const folder = useFolder();
  const certs = join(folder, 'certs');
  const pem = (name: string): string => join(certs, `${name}.pem`);
  const ports = options.http === true ? await freePorts(members + spareCount) : [];
  const site: Site = { folder, pem, origins: ports.map((port) => `${tls ? 'https' : 'http'}://127.0.0.1:${port}`) };
  const home = new User({ env: { HOME: folder, XDG_CONFIG_HOME: folder, PATH: process.env['PATH']! } });
  if (tls) await home.run(['certs', 'create', certs, '--members', String(members + spareCount), '--user', adminName]);

  const local = isFullRun || Object.keys(options).length > 0 ? await startProcesses(options, site) : null;
  const addresses = local?.addresses ?? (await startInMemory());
  const processes = (): LocalCluster => local ?? assert.fail('this cluster is in memory. Give useCluster the option needs');

  const anonymous = userAt(addresses, { ...home.env, ...(tls ? { ENV_CLI_CA: pem('ca') } : {}) });
  const as = (name: string | null): User =>
    name === null || !tls
      ? anonymous
      : anonymous.with({ env: { ENV_CLI_CERT: pem(`user-${name}`), ENV_CLI_KEY: pem(`user-${name}-key`) } });
  const admin = as(adminName);
  const client = await admin.client();
  const grant = (subject: string, grants: readonly string[]): Promise<void> =>
    admin.runAll(...grants.map((each) => `access grant ${subject} ${each.replace(roleWithoutScope, '$& /')}`));
  const addUser = async (name: string, ...grants: readonly string[]): Promise<User> => {
    await home.run(['certs', 'user', name, '--directory', certs]);
    await grant(name, grants);
    return as(name);
  };
  const addService = async (name: string, ...grants: readonly string[]): Promise<User> => {
    await grant(`service:default/${name}`, grants);
    return anonymous.with({ env: { ENV_CLI_TOKEN: (await client.identities.createToken(name)).token } });
  };

  if (access)
    await client.access.change([
      { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
      { setMode: 'on' },
    ]);
  for (const [name, grants] of Object.entries(users)) await addUser(name, ...grants);
  return {
    ...site,
    addresses,
    get processes() {
      return processes();
    },
    admin,
    client,
    as,
    addUser,
    addService,
    restore: (backup, ...flags) => restore(processes(), backup, flags),
  };
}

async function startInMemory(): Promise<string> {
  // Suites with processes do not load the modules of the server.
  const { FakeMember } = await import('../../apps/server/src/testing/fake-member.ts');
  const { TestServer } = await import('../../apps/server/src/testing/test-server.ts');
  const member = FakeMember.alone();
  member.nowMs = Date.now();
  const server = closedAtEnd(await TestServer.of(member));
  atEnd(() => assert.deepEqual(server.faults, [], 'the API had internal errors'));
  return server.address;
}

const shownLogCharactersMax = 1_500;

async function startProcesses(options: KitOptions, site: Site): Promise<LocalCluster> {
  const { members = 1, needs, access = false, tls = access, starts = true } = options;
  const { folder, pem, origins } = site;
  const tlsFlags = (id: number): string[] => [
    `--tls-ca=${pem('ca')}`,
    `--tls-cert=${pem(`member-${id}`)}`,
    `--tls-key=${pem(`member-${id}-key`)}`,
    // The default is `required`, and the oldest builds lack this flag.
    ...(tls === 'required' ? [] : ['--client-certificates=optional']),
  ];
  const keepsDefaults = needs === 'disks' || needs === 'speed';
  const cluster = await LocalCluster.create({
    shortLived: !keepsDefaults,
    ...options,
    memberCount: members,
    directory: folder,
    env: { ...(keepsDefaults ? {} : smallFiles), ...options.env },
    memberFlags: (id) => [
      ...(tls ? tlsFlags(id) : []),
      ...(origins.length > 0 ? [`--http-listen=${new URL(origins[id - 1]!).host}`] : []),
      ...(options.memberFlags?.(id, site) ?? []),
    ],
  });
  atEnd(
    () => cluster.close(),
    () =>
      cluster.members.map(({ id, log }) => `The log of member ${id} ends with:\n${log.slice(-shownLogCharactersMax)}`).join('\n'),
  );
  if (starts) await cluster.startStopped();
  return cluster;
}

async function restore(cluster: LocalCluster, backup: string, flags: readonly string[]): Promise<string> {
  const members = cluster.members.filter(({ memberId }) => memberId > 0);
  const list = members.map(({ memberId, peerAddress }) => `${memberId}=${peerAddress}`).join();
  const results = await Promise.all(
    members.map(async ({ id, memberId, dataDir }) => {
      await cluster.end(id);
      rmSync(dataDir, { recursive: true, force: true });
      const place = [`--from=${backup}`, `--member-id=${memberId}`, `--data-dir=${dataDir}`, `--members=${list}`];
      return runProgram([process.execPath, bundledMember, 'restore', ...place, ...flags]);
    }),
  );
  await cluster.startStopped();
  return results[0]!.stdout;
}
