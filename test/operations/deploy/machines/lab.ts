import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';

import { Namespaces, namespacesMissing } from '../../../consensus/faults/namespaces.ts';
import { attemptProgram, Program, type ProgramOptions, type Result } from '../../../kit/program.ts';
import { sh, userEnv } from '../../../manual/readme/installation.ts';
import { controlGroups, Machine } from './machine.ts';
import { npmCacheFor, type Release, releasedPackage } from './packages.ts';

const killsMax = 100;

/** The reason why the machines cannot run here, or null. */
export function labMissing(): string | null {
  const programs = ['/usr/lib/systemd/systemd', '/usr/sbin/sshd', '/usr/bin/ssh', '/usr/bin/sudo'];
  if (!programs.every((path) => existsSync(path))) return 'it needs the Debian packages systemd, openssh-server and sudo';
  return namespacesMissing() ?? (controlGroups() === undefined ? 'it needs control groups of version 2' : null);
}

interface LabOptions {
  /** Adds a command such as `env-cli-0.8.0`. */
  readonly release?: Release;
  /** Further commands, each with the folder of its package. */
  readonly builds?: Readonly<Record<string, string>>;
}

/** Empty machines in a private network, and the shell of their administrator. */
export class Lab {
  /** The working directory of the administrator. Its contexts are in `config`. */
  readonly folder: string = mkdtempSync(join(tmpdir(), 'env-cli-lab-'));
  readonly machines: Machine[] = [];
  /** The address at which the machines reach servers of the test. */
  readonly ownHost: string;
  /** `ssh` reaches the machines, and `env-cli` is the build of this clone. */
  readonly env: NodeJS.ProcessEnv;
  readonly #network: Namespaces;

  static async start(machineCount: number, { release, builds }: LabOptions = {}): Promise<Lab> {
    const roots = { 'env-cli': resolve(), ...builds, ...(release && { [`env-cli-${release}`]: await releasedPackage(release) }) };
    const ids = Array.from({ length: machineCount }, (_, at) => at + 1);
    const lab = new Lab(ids);
    try {
      await lab.#boot(ids, roots);
    } catch (error) {
      await lab.close();
      throw error;
    }
    return lab;
  }

  private constructor(ids: readonly number[]) {
    this.#network = new Namespaces(ids);
    this.ownHost = this.#network.hostOf(254);
    const base = userEnv(process.execPath);
    this.env = {
      ...base,
      PATH: `${this.path('bin')}:${base['PATH']}`,
      XDG_CONFIG_HOME: this.path('config'),
      AWS_EC2_METADATA_DISABLED: 'true',
      METADATA_SERVER_DETECTION: 'none',
      no_proxy: [base['no_proxy'] ?? 'localhost', '127.0.0.1', ...[...ids, 254].map((id) => this.#network.hostOf(id))].join(','),
    };
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** The machine whose address ends with this number. */
  machine(number: number): Machine {
    return this.machines[number - 1]!;
  }

  /** Replaces each address 10.0.0.N of the manual by that of machine N. */
  local(text: string): string {
    return text.replaceAll('10.0.0.', this.ownHost.replace(/\d+$/, ''));
  }

  /** Runs a command line of the administrator, after `local`. */
  run(line: string, options: ProgramOptions = {}): Promise<Result> {
    return attemptProgram(['sh', '-c', this.local(line)], { cwd: this.folder, env: this.env, ...options });
  }

  /** Like `run`, but returns the standard output, and throws if the command fails. */
  async sh(line: string, options: ProgramOptions = {}): Promise<string> {
    return (await this.run(line, options)).expecting(0, line).stdout;
  }

  /** Like `run`, but kills the command with all its children at the first line of its standard error that `killsAt` accepts. */
  async runUntil(line: string, killsAt: (text: string) => boolean): Promise<Result & { readonly isKilled: boolean }> {
    // One signal ends a whole process group, so no process can react to the end of another one.
    const program = new Program(['setsid', 'sh', '-c', this.local(line)], { cwd: this.folder, env: this.env });
    let isSignalled = false;
    createInterface(program.process.stderr).on('line', (text) => {
      if (!isSignalled && program.isRunning && killsAt(text)) isSignalled = process.kill(-program.pid, 'SIGKILL');
    });
    const result = await program.result();
    return Object.assign(result, { isKilled: isSignalled && program.process.signalCode === 'SIGKILL' });
  }

  /**
   * Repeats a command until it succeeds. Each run is killed at the first match of `step` in its standard error that has killed
   * no earlier run. Returns these matches. `afterKill` can check the state between two runs.
   */
  async killAtEachStep(line: string, step: RegExp, afterKill?: () => Promise<unknown>): Promise<string[]> {
    const steps: string[] = [];
    const killsAt = (text: string): boolean => {
      const match = step.exec(text)?.[0];
      return match !== undefined && !steps.includes(match) && steps.push(match) > 0;
    };
    while (steps.length < killsMax) {
      const { exitCode, isKilled, output } = await this.runUntil(line, killsAt);
      if (exitCode === 0) return steps;
      if (!isKilled) throw new Error(`${line} failed after the kill at '${steps.at(-1)}': ${output}`);
      await afterKill?.();
    }
    throw new Error(`${line} has more than ${killsMax} steps`);
  }

  async close(): Promise<void> {
    await Promise.all(this.machines.map((machine) => machine.powerOff()));
    await this.#network.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #boot(ids: readonly number[], roots: Readonly<Record<string, string>>): Promise<void> {
    mkdirSync(this.path('bin'));
    for (const [name, root] of Object.entries(roots))
      this.#addCommand(name, `'${process.execPath}' '${root}/apps/cli/bin/env-cli.js'`);
    const keyFile = this.#configureSsh();
    // The Node.js of the system can be too old for a member, like that of a distribution.
    const found = sh('command -v node; command -v npm; npm config get registry', this.folder, userEnv('/usr/bin/node'));
    const [node = '', npm = '', registry = ''] = found.split('\n');
    const shared = [realpathSync(node), join(realpathSync(npm), '../..'), await npmCacheFor(Object.values(roots), registry)];
    for (const id of ids) {
      const place = { host: this.#network.hostOf(id), launcher: this.#network.launcherOf(id), disk: this.path(`.disks/${id}`) };
      this.machines.push(new Machine({ ...place, shared, keyFile, registry }));
    }
    await Promise.all(this.machines.map((machine) => machine.powerOn()));
  }

  #configureSsh(): string {
    const keyFile = this.path('.ssh/key');
    sh('mkdir .ssh && ssh-keygen -q -t ed25519 -N "" -f .ssh/key', this.folder, this.env);
    writeFileSync(this.path('.ssh/hosts'), `* ${readFileSync(`${keyFile}.pub`, 'utf8')}`);
    const options = [`IdentityFile ${keyFile}`, 'IdentityAgent none', `UserKnownHostsFile ${this.path('.ssh/hosts')}`];
    // The default key exchange needs much more processor time.
    writeFileSync(this.path('.ssh/config'), [...options, 'KexAlgorithms curve25519-sha256', ''].join('\n'));
    this.#addCommand('ssh', `/usr/bin/ssh -F '${this.path('.ssh/config')}'`);
    return keyFile;
  }

  #addCommand(name: string, words: string): void {
    writeFileSync(this.path(`bin/${name}`), `#!/bin/sh\nexec ${words} "$@"\n`, { mode: 0o755 });
  }
}
