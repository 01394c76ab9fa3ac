import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';

export const version: string = (JSON.parse(readFileSync('package.json', 'utf8')) as { version: string }).version;
export const installMsMax = 600_000;

/** The environment variables of a user, without the npm variables of the test run and without the programs of the clone. */
export function userEnv(node: string): NodeJS.ProcessEnv {
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => !folder.startsWith(resolve()));
  const ofTestRun = /^(npm_(?!config_)|npm_config_local_prefix$|NODE_OPTIONS$|INIT_CWD$|ENV_CLI_)/;
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !ofTestRun.test(name))),
    PATH: [dirname(node), ...path].join(delimiter),
    npm_config_prefer_offline: 'true',
    npm_config_loglevel: 'error',
    // If env-cli is not installed, npx must not download a package of that name.
    npm_config_yes: 'false',
    NO_COLOR: '1',
  };
}

/** Runs a command line in a shell. Returns its standard output, or throws an error with both outputs. */
export function sh(line: string, cwd: string, env: NodeJS.ProcessEnv): string {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', line], { cwd, env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${line} (exit code ${status}): ${stderr}${stdout}`);
  return stdout;
}

/** Creates a Git repository with one commit that contains all files of a working tree except ignored ones. Returns its directory. */
export function repositoryOfWorkingTree(parent: string, tree: string = resolve()): string {
  const folder = mkdtempSync(join(parent, 'repository-'));
  const env = { ...process.env, GIT_DIR: join(folder, '.git'), GIT_WORK_TREE: tree };
  const config = '-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false -c core.hooksPath=/dev/null';
  sh(`git init --quiet && git add --all && git ${config} commit --quiet --message=package`, tree, env);
  return folder;
}

/** Installs the package into an empty directory of a user. Returns the directory. */
export function install(spec: string, parent: string, env: NodeJS.ProcessEnv): string {
  const folder = mkdtempSync(join(parent, 'user-'));
  sh(`npm install --no-audit --no-fund '${spec}'`, folder, env);
  return folder;
}

/** A trial cluster that a user started with `npx env-cli start`. */
export class StartedCluster {
  readonly #process: ChildProcess;
  readonly #closed: Promise<unknown[]>;
  #isStopped = false;
  output = '';
  /** The environment variables with which the command line reaches this cluster. */
  readonly clientEnv: NodeJS.ProcessEnv;

  /** Starts the cluster on free ports, and does not wait for it. */
  static async start(
    cwd: string,
    env: NodeJS.ProcessEnv,
    program: readonly string[] = ['npx', 'env-cli'],
    flags: readonly string[] = [],
  ): Promise<StartedCluster> {
    const [firstPort = 0] = await freePorts(12);
    return new StartedCluster(cwd, firstPort, env, [...program, 'start', ...flags]);
  }

  private constructor(cwd: string, firstPort: number, env: NodeJS.ProcessEnv, [command, ...args]: readonly string[]) {
    this.clientEnv = { ...env, ENV_CLI_ENDPOINT: [0, 1, 2].map((index) => `127.0.0.1:${firstPort + index}`).join(',') };
    const ports = ['api', 'peer', 'metrics', 'http'].map((name, index) => `--${name}-port=${firstPort + index * 3}`);
    this.#process = spawn(command!, [...args, ...ports], {
      cwd,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#closed = once(this.#process, 'close');
    void this.#closed.then(() => (this.#isStopped = true));
    for (const stream of [this.#process.stdout!, this.#process.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    }
  }

  get pid(): number {
    return this.#process.pid!;
  }

  /** Resolves when its outputs have closed. Null: a signal ended it. */
  async exitCode(): Promise<number | null> {
    return (await this.#closed)[0] as number | null;
  }

  /** Resolves when the cluster accepts calls. Rejects with the output if it ends first. */
  async ready(): Promise<void> {
    const ended = this.#closed.then(() => {
      throw new Error(this.output);
    });
    while (!this.output.includes('Ctrl-C stops')) await Promise.race([once(this.#process.stdout!, 'data'), ended]);
  }

  /** Presses Ctrl-C: the terminal sends the signal to the whole process group. Resolves when every process has ended. */
  async stop(): Promise<void> {
    if (!this.#isStopped) process.kill(-this.#process.pid!, 'SIGINT');
    this.#isStopped = true;
    await this.#closed;
  }
}
