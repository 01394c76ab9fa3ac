import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { Client } from '@env-cli/client';

import { run, type RunResult } from '../../../apps/cli/src/testing/run-program.ts';
import type { RotationStatus } from '../../../apps/cli/src/programs/rotator/rotation-status.ts';
import type { Credential } from '../../../apps/cli/src/programs/rotator/target.ts';
import type { PostgresServer } from '../../support/postgres-server.ts';

export const dayMs = 86_400_000;

/** Matches each password that the rotator generates, unless it is part of a longer word. */
export const generatedPassword = /(?<![\w+/-])[A-Za-z0-9]{43}(?![\w=+/-])/;

/** A rotation file in a folder of its own, and the command line in this process. By default, its target is `set-password`. */
export class Rotation {
  readonly folder: string;
  readonly path: string;
  readonly environment: string;
  readonly state: string;
  env: Readonly<Record<string, string>>;
  /** The clock of the rotator is ahead by this time. */
  aheadMs = 0;
  fields: Record<string, unknown>;

  constructor(parent: string, environment: string, env: Readonly<Record<string, string>>) {
    this.folder = mkdtempSync(join(parent, 'rotation-'));
    this.path = join(this.folder, 'rotation.yaml');
    this.environment = environment;
    this.state = `${environment}-state`;
    this.env = env;
    const command = [resolve('test/clients/rotation/set-password')];
    this.fields = { environment, state: this.state, every: '30d', drain: '0s', users: ['a', 'b'], consumers: ['admin'], command };
    this.set({});
  }

  set(fields: Readonly<Record<string, unknown>>): void {
    this.fields = { ...this.fields, ...fields };
    writeFileSync(this.path, JSON.stringify(this.fields, null, 1));
  }

  setPostgres(fields: Readonly<Record<string, unknown>>): void {
    this.set({ postgres: { ...(this.fields['postgres'] as object), ...fields } });
  }

  /** Changes the target, and creates the roles `NAME_a`, `NAME_b` and `NAME_rotator`. */
  async usePostgres(
    server: PostgresServer,
    name: string,
    runSql = (sql: string): Promise<unknown> => server.sql(sql),
  ): Promise<void> {
    writeFileSync(join(this.folder, 'db-password'), `\uFEFFhush ü '${name}\r\n`);
    writeFileSync(join(this.folder, 'db-ca.pem'), server.ca);
    this.set({ users: [`${name}_a`, `${name}_b`], consumers: [], command: undefined });
    const place = { host: '127.0.0.1', port: server.port, database: 'payments' };
    this.setPostgres({ ...place, owner: 'payments', user: `${name}_rotator`, passwordFile: 'db-password', caFile: 'db-ca.pem' });
    await runSql((await this.run('--print-setup')).stdout);
  }

  /** Fails if the output contains a password. */
  async run(...flags: string[]): Promise<RunResult> {
    const result = await run(['rotate', '-f', this.path, ...flags], {
      env: this.env,
      now: () => new Date(Date.now() + this.aheadMs),
    });
    assert(!generatedPassword.test(result.stdout + result.stderr) && !(result.stdout + result.stderr).includes('hush'));
    return result;
  }

  /** Runs the first command that a message proposes. */
  follow(message: string): Promise<RunResult> {
    const [, path, flags] = /'env-cli rotate -f (\S+)([^']*)'/.exec(message) ?? assert.fail(`no command in: ${message}`);
    assert.equal(path, this.path);
    return this.run(...flags!.split(' ').filter(Boolean));
  }

  /** A run that must succeed. */
  async step(...flags: string[]): Promise<RotationStatus> {
    const { exitCode, stdout, stderr } = await this.run('-o', 'json', ...flags);
    assert.equal(exitCode, 0, stderr);
    return JSON.parse(stdout) as RotationStatus;
  }

  /** The exit code and the messages of a run. */
  async failure(...flags: string[]): Promise<string> {
    const { exitCode, stderr } = await this.run(...flags);
    return `${exitCode} ${stderr}`;
  }

  /** The run after `every` has passed. */
  due(): Promise<RotationStatus> {
    this.aheadMs += 30 * dayMs;
    return this.step();
  }

  async waits(): Promise<string[]> {
    return (await this.step()).waitsFor.map(({ message }) => message);
  }

  /** The users that `set-password` lets log in. */
  get enabled(): string {
    return readdirSync(this.folder)
      .flatMap((name) => /^(.)\.enabled$/.exec(name)?.[1] ?? [])
      .join('');
  }

  /** Makes `client` an instance that has received the credential. */
  async read(client: Client): Promise<Credential> {
    const { variables } = (await client.environments.get(this.environment, { view: 'full' })).environment;
    const [user, password] = ['DB_USER', 'DB_PASSWORD'].map((name) => variables.find((each) => each.name === name)!.value!);
    return { user: user!, password: password! };
  }
}
