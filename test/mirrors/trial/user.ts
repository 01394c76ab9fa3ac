import { mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { type User, userAt } from '../../kit/user.ts';
import { StartedCluster, userEnv } from '../../manual/readme/installation.ts';

const program = resolve('apps/cli/bin/env-cli.js');

/** A user with a directory, in which `env-cli` and `npx env-cli` are the program of this clone. */
export class TrialUser {
  readonly folder = useFolder();
  readonly #bin = join(this.folder, 'node_modules/.bin');
  readonly #trials: StartedCluster[] = [];
  /** The variables of the second terminal. */
  env: NodeJS.ProcessEnv = userEnv(process.execPath);

  constructor() {
    mkdirSync(this.#bin, { recursive: true });
    symlinkSync(program, join(this.#bin, 'env-cli'));
    // A trial can outlive the test that starts it.
    atEnd(async () => {
      for (const trial of this.#trials) await trial.stop();
    });
  }

  /** Starts a trial, and does not wait for it. */
  async start(flags: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<StartedCluster> {
    const env = { ...userEnv(process.execPath), ...variables };
    const trial = await StartedCluster.start(this.folder, env, [process.execPath, program], flags);
    this.#trials.push(trial);
    return trial;
  }

  /** Starts a trial with clouds, and directs the second terminal to it. */
  async startClouds(flags: readonly string[] = [], variables: NodeJS.ProcessEnv = {}): Promise<StartedCluster> {
    const trial = await this.start(['--clouds', ...flags], variables);
    await trial.ready();
    this.env = { ...this.env, ENV_CLI_ENDPOINT: /ENV_CLI_ENDPOINT=(\S+)/.exec(trial.output)![1] };
    return trial;
  }

  /** Runs a command line with the real program. Resolves to both outputs, and rejects with them if it fails. */
  async run(line: string): Promise<string> {
    const env = { ...this.env, PATH: `${this.#bin}${delimiter}${this.env['PATH']}` };
    return (await runProgram(['sh', '-c', `exec 2>&1; ${line}`], { cwd: this.folder, env })).stdout;
  }

  /** For commands that only call the trial, and need no process. */
  get cli(): User {
    return userAt(this.env['ENV_CLI_ENDPOINT']!);
  }
}

/** The commands that a trial proposes. */
export function proposedBy({ output }: StartedCluster): string[] {
  return [...output.matchAll(/^ {2}(env-cli .+)/gm)].map(([, line]) => line!);
}
