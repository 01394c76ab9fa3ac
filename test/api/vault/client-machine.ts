import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { filesContaining, useFolder, writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { attemptProgram, type Result } from '../../kit/program.ts';
import { offlineVault } from '../../support/offline-vault.ts';
import { mark, recipeOf, values } from './recipes.ts';

/** A user's folder and variables after the section "Connect" of the manual, and three members with TLS and access control. */
export class ClientMachine {
  readonly folder = useFolder();
  readonly cluster: Cluster;
  readonly ca: string;
  readonly #env: NodeJS.ProcessEnv = { PATH: process.env['PATH'], HOME: this.folder, ...offlineVault };

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.ca = readFileSync(cluster.pem('ca'), 'utf8');
    atEnd(() => this.#searchMembers());
  }

  static async start(): Promise<ClientMachine> {
    const machine = new ClientMachine(await useCluster({ members: 3, access: true, http: true }));
    await machine.#connect();
    return machine;
  }

  /** Connects to a follower, which needs the leader for each read. */
  async #connect(): Promise<void> {
    const { admin, client, origins } = this.cluster;
    await client.environments.create('payments/prod', { variables: { DB_URL: 'old' }, labels: { team: 'payments' } });
    await client.environments.set('payments/prod', { ...values, SECRET_KEY: { value: values.SECRET_KEY, secret: true } });
    await client.environments.create('payments/other');
    this.write('ca.pem', this.ca);
    const origin = origins[(await client.cluster.status()).leaderId! % origins.length]!;
    const script = `env-cli() { "$NODE" "$CLI" "$@"; }\n${recipeOf('Connect', origin)}env`;
    const env = { ...admin.env, NODE: process.execPath, CLI: resolve('dist/lib/env-cli.js') };
    const { stdout } = await this.run('bash', ['-ec', script], env);
    for (const [, name, value] of stdout.matchAll(/^(VAULT_\w+)=(.*)$/gm)) this.#env[name!] = value;
    assert(this.#env['VAULT_TOKEN'], 'the commands of the manual create no token');
  }

  recipe(heading: string): string {
    return recipeOf(heading, this.#env['VAULT_ADDR']!);
  }

  write(name: string, text: string): void {
    writeIn(this.folder, name, text);
  }

  run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Result> {
    return attemptProgram([program, ...args], { cwd: this.folder, env: { ...this.#env, ...env } });
  }

  /** Stops the members. Fails if their logs or files contain the secret or the token. */
  async #searchMembers(): Promise<void> {
    const { processes } = this.cluster;
    await Promise.all(processes.members.map(({ id }) => processes.end(id)));
    const secrets = [mark, this.#env['VAULT_TOKEN'] ?? mark];
    const leaks = (content: string): boolean => secrets.some((secret) => content.includes(secret));
    for (const { id, log } of processes.members) assert(!leaks(log), `the log of member ${id} contains a secret`);
    assert.deepEqual(filesContaining(processes.directory, ...secrets), [], 'files contain a secret');
  }
}
