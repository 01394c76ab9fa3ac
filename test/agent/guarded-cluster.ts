import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

import { connect, type Client, type GrantKey } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { type ClusterOptions, LocalCluster } from '../support/cluster.ts';

export const cliProgram = resolve('dist/lib/env-cli.js');
export const waitMs = 60_000;
export const secret = `it's "$(secret)" ü\n\\second line\n`;

export interface Started {
  readonly process: ChildProcess;
  readonly exited: Promise<number | null>;
  /** Both outputs. */
  readonly output: () => string;
}

export interface Consumer {
  readonly grant: GrantKey;
  readonly tokenId: string;
  readonly env: Readonly<Record<string, string>>;
}

/** A real member with TLS and access control, and the processes of its clients. */
export class GuardedCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-agent-'));
  cluster!: LocalCluster;
  admin!: Client;
  readonly #started: Started[] = [];

  async start(env: Readonly<Record<string, string>> = {}, options: ClusterOptions = {}): Promise<void> {
    const pem = (name: string): string => join(this.folder, `${name}.pem`);
    await promisify(execFile)(process.execPath, [cliProgram, 'certs', 'create', this.folder, '--members', '1']);
    const flags = [
      `--tls-ca=${pem('ca')}`,
      `--tls-cert=${pem('member-1')}`,
      `--tls-key=${pem('member-1-key')}`,
      '--client-certificates=optional',
    ];
    this.cluster = await LocalCluster.start({ memberCount: 1, flags, env, ...options });
    const tls = { caFile: pem('ca'), certFile: pem('user-admin'), keyFile: pem('user-admin-key') };
    this.admin = await connect(this.cluster.addresses, { tls, timeoutMs: waitMs });
    await this.admin.access.change([{ give: { subject: 'admin', role: 'admin', namespace: '*', environments: '' } }]);
    await this.admin.access.change([{ setMode: 'on' }]);
  }

  /** Creates an environment, and a service that may only read it. */
  async consumerOf(name: string): Promise<Consumer> {
    await this.admin.environments.create(name, { variables: { LEVEL: 'info', KEY: { value: secret, secret: true } } });
    const grant: GrantKey = { subject: `service:default/${name}`, role: 'consumer', namespace: 'default', environments: name };
    await this.admin.access.change([{ give: grant }]);
    const { token, id } = await this.admin.identities.createToken(name);
    return {
      grant,
      tokenId: id,
      env: { ENV_CLI_ENDPOINT: this.cluster.addresses, ENV_CLI_CA: join(this.folder, 'ca.pem'), ENV_CLI_TOKEN: token },
    };
  }

  /** Starts a program in the folder, with only these variables. */
  spawn([file, ...args]: readonly string[], env: Readonly<Record<string, string>>): Started {
    const child = spawn(file!, args, {
      env: { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...env },
      cwd: this.folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    const started: Started = { process: child, exited: new Promise((done) => child.once('close', done)), output: () => output };
    this.#started.push(started);
    return started;
  }

  async until(condition: () => boolean | Promise<boolean>): Promise<void> {
    await until(condition, waitMs).catch((cause: unknown) => {
      throw new Error(`${String(condition)}\n${this.#started.map(({ output }) => output()).join('\n')}`, { cause });
    });
  }

  async killClients(): Promise<void> {
    for (const started of this.#started.splice(0)) {
      started.process.kill('SIGKILL');
      await started.exited;
    }
  }

  async close(): Promise<void> {
    await this.admin?.close();
    await this.cluster?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
