import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { type LoginCluster, startLoginCluster } from '../http/login-cluster.ts';
import { offlineVault } from '../support/offline-vault.ts';
import { mark, recipeOf, values } from './recipes.ts';

export interface Outcome {
  readonly isSuccess: boolean;
  readonly stdout: string;
  /** Both streams. */
  readonly output: string;
}

const runMsMax = 300_000;

/** A user's folder and variables after the section "Connect" of the manual, and three members with TLS and access control. */
export class ClientMachine {
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-vault-'));
  readonly members: LoginCluster;
  readonly #env: NodeJS.ProcessEnv = { PATH: process.env['PATH'], HOME: this.folder, ...offlineVault };

  private constructor(members: LoginCluster) {
    this.members = members;
  }

  static async start(): Promise<ClientMachine> {
    return new ClientMachine(await startLoginCluster(3));
  }

  /** Connects to a follower, which needs the leader for each read. */
  async connect(): Promise<void> {
    const { admin, adminEnv, ca, origins } = this.members;
    await admin.environments.create('payments/prod', { variables: { DB_URL: 'old' }, labels: { team: 'payments' } });
    await admin.environments.set('payments/prod', { ...values, SECRET_KEY: { value: values.SECRET_KEY, secret: true } });
    await admin.environments.create('payments/other');
    this.write('ca.pem', ca);
    const origin = origins[(await admin.cluster.status()).leaderId! % origins.length]!;
    const script = `env-cli() { "$NODE" "$CLI" "$@"; }\n${recipeOf('Connect', origin)}env`;
    const env = { ...adminEnv, NODE: process.execPath, CLI: resolve('dist/lib/env-cli.js') };
    const { stdout } = await this.run('bash', ['-ec', script], env);
    for (const [, name, value] of stdout.matchAll(/^(VAULT_\w+)=(.*)$/gm)) this.#env[name!] = value;
    assert(this.#env['VAULT_TOKEN'], 'the commands of the manual create no token');
  }

  /** Runs commands of env-cli as the administrator. */
  async administer(...lines: string[]): Promise<void> {
    for (const line of lines) {
      const { exitCode, stderr } = await run(line.split(' '), { env: this.members.adminEnv });
      assert.equal(exitCode, 0, stderr);
    }
  }

  recipe(heading: string): string {
    return recipeOf(heading, this.#env['VAULT_ADDR']!);
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text);
  }

  run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Outcome> {
    const options = { cwd: this.folder, env: { ...this.#env, ...env }, timeout: runMsMax };
    return new Promise((done) => {
      execFile(program, args, options, (error, stdout, stderr) =>
        done({ isSuccess: error === null, stdout, output: stdout + stderr }),
      );
    });
  }

  /** Stops the members. Fails if their logs or files contain the secret or the token. */
  async close(): Promise<void> {
    const { cluster } = this.members;
    try {
      await Promise.all(cluster.members.map(({ id }) => cluster.end(id)));
      const secrets = [mark, this.#env['VAULT_TOKEN'] ?? mark];
      const leaks = (content: string | Buffer): boolean => secrets.some((secret) => content.includes(secret));
      for (const { id, log } of cluster.members) assert(!leaks(log), `the log of member ${id} contains a secret`);
      for (const entry of readdirSync(cluster.directory, { recursive: true, withFileTypes: true }))
        assert(!entry.isFile() || !leaks(readFileSync(join(entry.parentPath, entry.name))), `${entry.name} contains a secret`);
    } finally {
      await this.members.close();
      rmSync(this.folder, { recursive: true });
    }
  }
}
