import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { afterAll, afterEach, beforeAll } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';

/** A value that a wrong kind of quoting would change. */
export const secret = 'hunter2 \'ü\' "$HOME" \\n #\n';

type Variables = Readonly<Record<string, string>>;

/** Runs the recipes of docs/moving.md against one member, which is empty at the start of each test. */
export class MovingPage {
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli-moving-'));
  client!: Client;
  #cluster!: LocalCluster;
  #env: Variables = {};

  constructor() {
    beforeAll(async () => {
      this.#cluster = await LocalCluster.start({ memberCount: 1 });
      this.client = await connect(this.#cluster.addresses, { timeoutMs: 60_000 });
      this.program('env-cli', `exec "${process.execPath}" "${resolve('dist/lib/env-cli.js')}" "$@"`);
    });
    afterEach(async () => {
      for await (const { name } of this.client.environments.list()) await this.client.environments.delete(name);
    });
    afterAll(async () => {
      await this.client?.close();
      await this.#cluster?.close();
      rmSync(this.folder, { recursive: true });
    });
  }

  save(name: string, content: string): void {
    const path = join(this.folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode: 0o700 });
  }

  /** Defines a command for the recipes, and the variables that it needs. */
  program(name: string, script: string, env: Variables = {}): void {
    this.save(`bin/${name}`, `#!/bin/sh\n${script}\n`);
    this.#env = { ...this.#env, ...env };
  }

  /** Rejects if the commands print the secret, and with their output if they fail. */
  async sh(commands: string): Promise<void> {
    const { folder } = this;
    const env = {
      ...this.#env,
      HOME: folder,
      PATH: `${folder}/bin:${process.env['PATH']}`,
      ENV_CLI_ENDPOINT: this.#cluster.addresses,
    };
    const { hasFailed, output } = await new Promise<{ hasFailed: boolean; output: string }>((done) => {
      execFile('sh', ['-c', commands], { cwd: folder, env }, (error, stdout, stderr) =>
        done({ hasFailed: error !== null, output: stdout + stderr }),
      );
    });
    if (output.includes('hunter2')) throw new Error('the output contains the secret');
    if (hasFailed) throw new Error(output);
  }

  /** Runs the first example below a heading. */
  async follow(heading: string): Promise<void> {
    const section = readFileSync('docs/moving.md', 'utf8').split(`# ${heading}\n`)[1]!;
    await this.sh(/```sh\n(.*?)```/s.exec(section)![1]!);
  }

  async stored(environment = 'shop/prod'): Promise<Record<'plain' | 'secrets', Variables>> {
    const { variables } = (await this.client.environments.get(environment, { view: 'full' })).environment;
    const valuesOf = (isSecret: boolean): Variables =>
      Object.fromEntries(variables.filter((each) => each.secret === isSecret).map(({ name, value }) => [name, value!]));
    return { plain: valuesOf(false), secrets: valuesOf(true) };
  }
}
