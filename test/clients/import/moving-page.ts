import { readFileSync } from 'node:fs';

import type { Client } from '@env-cli/client';
import { afterEach } from '@jest/globals';

import type { Cluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { cliCommand, User } from '../../kit/user.ts';

/** A value that a wrong kind of quoting would change. */
export const secret = 'hunter2 \'ü\' "$HOME" \\n #\n';

type Variables = Readonly<Record<string, string>>;

/** Runs the recipes of docs/environments/moving.md against a cluster, which is empty at the start of each test. */
export class MovingPage {
  readonly folder: string;
  readonly client: Client;
  #user: User;

  constructor({ admin, client, folder }: Cluster) {
    this.folder = folder;
    this.client = client;
    this.#user = admin.with({ env: { PATH: `${folder}/bin:${process.env['PATH']}` } });
    this.program('env-cli', `exec "${cliCommand.join('" "')}" "$@"`);
    afterEach(async () => {
      let revision = 0;
      for await (const { name } of client.environments.list()) ({ revision } = await client.environments.delete(name));
      // The history would give the next test the marks of this one.
      if (revision > 0) await client.cluster.compact(revision);
    });
  }

  save(name: string, content: string): void {
    writeIn(this.folder, name, content, 0o700);
  }

  /** Defines a command for the recipes, and the variables that it needs. */
  program(name: string, script: string, env: Variables = {}): void {
    this.save(`bin/${name}`, `#!/bin/sh\n${script}\n`);
    this.#user = this.#user.with({ env });
  }

  /** Rejects if the commands print the secret, and with their output if they fail. */
  async sh(commands: string): Promise<void> {
    const { exitCode, output } = await this.#user.start(['sh', '-c', commands], { cwd: this.folder }).result();
    if (output.includes('hunter2')) throw new Error('the output contains the secret');
    if (exitCode !== 0) throw new Error(output);
  }

  /** Runs the first example below a heading. */
  async follow(heading: string): Promise<void> {
    const section = readFileSync('docs/environments/moving.md', 'utf8').split(`# ${heading}\n`)[1]!;
    await this.sh(/```sh\n(.*?)```/s.exec(section)![1]!);
  }

  async stored(environment = 'shop/prod'): Promise<Record<'plain' | 'secrets', Variables>> {
    const { variables } = (await this.client.environments.get(environment, { view: 'full' })).environment;
    const valuesOf = (isSecret: boolean): Variables =>
      Object.fromEntries(variables.filter((each) => each.secret === isSecret).map(({ name, value }) => [name, value!]));
    return { plain: valuesOf(false), secrets: valuesOf(true) };
  }
}
