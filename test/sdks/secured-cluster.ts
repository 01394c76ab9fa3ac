import { execFile } from 'node:child_process';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

import { type Client, connect } from '@env-cli/client';

import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { bundledMember, LocalCluster } from '../support/cluster.ts';
import { type Env, secret } from './driver.ts';

const execute = promisify(execFile);
export const cliProgram = 'apps/cli/bin/env-cli.js';

/** Three members with TLS, access control and the HTTP API. Each environment has a service of the same name. */
export class SecuredCluster {
  readonly directory: string;
  members!: LocalCluster;
  admin!: Client;
  origins: readonly string[] = [];

  constructor(directory: string) {
    this.directory = resolve(directory);
  }

  async start(program = bundledMember): Promise<void> {
    await execute(process.execPath, [cliProgram, 'certs', 'create', join(this.directory, 'certs'), '--user', 'alice']);
    const ports = await freePorts(3);
    this.origins = ports.map((port) => `https://127.0.0.1:${port}`);
    this.members = await LocalCluster.start({
      directory: this.directory,
      program: () => program,
      // The SDKs must not rely on the default consistency.
      flags: [`--tls-ca=${this.pem('ca')}`, '--client-certificates=optional', '--consistency-level=eventual'],
      memberFlags: (id) => [
        `--tls-cert=${this.pem(`member-${id}`)}`,
        `--tls-key=${this.pem(`member-${id}-key`)}`,
        `--http-listen=127.0.0.1:${ports[id - 1]}`,
      ],
    });
    this.admin = await this.connect(this.members.addresses);
    await this.admin.access.change([
      { give: { subject: 'alice', role: 'admin', namespace: '*', environments: '' } },
      { setMode: 'on' },
    ]);
  }

  connect(addresses: string): Promise<Client> {
    const tls = { caFile: this.pem('ca'), certFile: this.pem('user-alice'), keyFile: this.pem('user-alice-key') };
    return connect(addresses, { tls, timeoutMs: 60_000, lazy: true });
  }

  pem(name: string): string {
    return join(this.directory, 'certs', `${name}.pem`);
  }

  /** The variables of an SDK or the command line, for a service or, with null, for the administrator. */
  env(service: string | null, firstMemberId = 1): Env {
    return {
      XDG_CONFIG_HOME: this.directory,
      ENV_CLI_ENDPOINT: this.members.addresses,
      ENV_CLI_URL: [...this.origins.slice(firstMemberId - 1), ...this.origins.slice(0, firstMemberId - 1)].join(),
      ENV_CLI_CA: this.pem('ca'),
      ...(service === null
        ? { ENV_CLI_CERT: this.pem('user-alice'), ENV_CLI_KEY: this.pem('user-alice-key') }
        : { ENV_CLI_TOKEN_FILE: this.tokenFile(service) }),
    };
  }

  tokenFile(service: string): string {
    return join(this.directory, `${encodeURIComponent(service)}.token`);
  }

  /** Creates an environment with LEVEL=0 and its service. Returns the id of the token. */
  async create(name: string): Promise<string> {
    await this.set(name, '0');
    await this.allow(name, true);
    return this.replaceToken(name);
  }

  async set(environment: string, level: string, client = this.admin): Promise<void> {
    const variables = { LEVEL: level, KEY: { value: secret, secret: true } };
    await client.environments.write({ operations: [{ kind: 'set', environment, variables, createIfAbsent: true }] });
  }

  async allow(name: string, isAllowed: boolean): Promise<void> {
    const grant = { subject: `service:default/${name}`, role: 'consumer', namespace: 'default', environments: name } as const;
    await this.admin.access.change([isAllowed ? { give: grant } : { revoke: grant }]);
  }

  async replaceToken(service: string): Promise<string> {
    const { id, token } = await this.admin.identities.createToken(service);
    const path = this.tokenFile(service);
    writeFileSync(`${path}.new`, `${token}\n`, { mode: 0o600 });
    renameSync(`${path}.new`, path);
    return id;
  }

  async kill(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.members.end(id)));
  }

  async startStopped(): Promise<void> {
    for (const { id, process } of this.members.members) if (process === null) this.members.startMember(id);
    await this.members.ready();
  }

  async backUp(): Promise<string> {
    const path = join(this.directory, 'cluster.backup');
    await execute(process.execPath, [cliProgram, 'backup', path], { env: this.env(null) });
    return path;
  }

  async restore(backup: string): Promise<void> {
    const { members } = this.members;
    const list = members.map(({ id, peerAddress }) => `${id}=${peerAddress}`).join();
    await Promise.all(
      members.map(async ({ id, dataDir }) => {
        await this.kill(id);
        rmSync(dataDir, { recursive: true });
        const flags = [`--from=${backup}`, `--member-id=${id}`, `--data-dir=${dataDir}`, `--members=${list}`];
        await execute(process.execPath, [bundledMember, 'restore', '--access=keep', ...flags]);
      }),
    );
    await this.startStopped();
  }

  async close(): Promise<void> {
    await this.admin?.close();
    await this.members?.close();
  }
}
