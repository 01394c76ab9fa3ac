import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { shellWord } from '@env-cli/support';

import { CliError, ErrorWithAdvice, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { installationRoot } from '../../installation.ts';
import type { Io } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import type { MachineState } from './plan.ts';

interface Response {
  readonly result?: unknown;
  readonly problem?: string;
}

const sshOptions = ['BatchMode=yes', 'ConnectTimeout=10', 'ServerAliveInterval=10', 'ServerAliveCountMax=6'];
const heartbeatMs = 10_000;
const closeMsMax = 2000;
/** `job`: sshd needs a moment to notice a killed client. `work`: the last operation of that client can be an installation. */
const lockSecondsMax = { job: 3, work: 900 } as const;
const lockedExitCode = 75;
/** ssh itself has failed. Other codes come from the machine. */
const sshExitCode = 255;
const responseCharactersMax = 16 * 1024 * 1024;
const messageCharactersMax = 2000;
const uploadBytesMax = 1024 * 1024;
/** Start-up files of a shell can print other lines. */
const responsePrefix = 'env-cli ';

/** A session has failed. */
export class Unreachable extends ErrorWithAdvice {
  /** The machine has responded, and refused the session. */
  readonly isAlive: boolean;

  constructor(problem: string, advice: string, isAlive: boolean) {
    super(exitCodes.unavailable, problem, advice, '\n');
    this.isAlive = isAlive;
  }
}

/** One line for sh. It takes the locks, which end with their process, and starts deploy/machine/session.mjs. */
function startScript(): string {
  const source = join(installationRoot(), 'deploy/machine');
  const modules = readdirSync(source).filter((name) => name.endsWith('.mjs'));
  return [
    'set -e; umask 077; mkdir -p /run/env-cli-job; cd /run/env-cli-job; exec 8>job.lock 9>work.lock',
    `flock -E ${lockedExitCode} -w ${lockSecondsMax.job} 8; flock -E ${lockedExitCode} -w ${lockSecondsMax.work} 9`,
    ...modules.map((name) => `echo ${readFileSync(join(source, name), 'base64')} | base64 -d >${name}`),
    'node=/opt/env-cli/node_modules/.bin/node; [ -x $node ] || node=node; exec $node session.mjs',
  ].join('; ');
}

/** An ssh session as root. It locks the machine for one job. All contents of files pass through its standard input. */
export class Machine {
  readonly host: string;
  readonly #ssh: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #failure: CliError | null = null;
  #respond: (response: Response | CliError) => void = () => {};
  #lastCall: Promise<unknown> = Promise.resolve();

  static async connect(host: string, user: string, env: Io['env']): Promise<Machine> {
    const script = startScript();
    const machine = new Machine(host, user, env);
    await machine.#exchange(script);
    return machine;
  }

  private constructor(host: string, user: string, env: Io['env']) {
    this.host = host;
    const command = `${user === 'root' ? '' : 'sudo -n '}sh -c 'read -r script && eval "$script"'`;
    const args = ['-T', ...sshOptions.flatMap((option) => ['-o', option]), '-l', user, '--', host, command];
    this.#ssh = spawn('ssh', args, { env, windowsHide: true });
    let messages = '';
    this.#ssh.on('error', (error) => (messages = `cannot start ssh (${error.message})`));
    this.#ssh.stdin.on('error', () => {});
    this.#ssh.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => (messages = (messages + text).slice(-messageCharactersMax)));
    this.#readResponses();
    const heartbeat = setInterval(() => this.#ssh.stdin.write('\n'), heartbeatMs);
    this.#ended = new Promise((resolve) => {
      this.#ssh.on('close', (code) => {
        clearInterval(heartbeat);
        this.#failure = failureOf(code, messages, host, user);
        this.#respond(this.#failure);
        resolve();
      });
    });
  }

  /** Runs an operation of session.mjs, after the earlier calls. */
  call<T = void>(operation: string, input: object = {}): Promise<T> {
    const result = this.#lastCall.then(() => this.#exchange(JSON.stringify({ operation, input })));
    this.#lastCall = result.catch(() => {});
    return result as Promise<T>;
  }

  inspect(): Promise<MachineState> {
    return this.call('inspect');
  }

  /** Other users of the machine can see the script, so it must contain no secret. */
  run(script: string): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }> {
    return this.call('run', { script });
  }

  /** Replaces a file. Only root can read it. */
  async upload(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.call('remove', { path });
    let rest = Buffer.alloc(0);
    for await (const chunk of chunks) {
      for (rest = Buffer.concat([rest, chunk]); rest.length >= uploadBytesMax; rest = rest.subarray(uploadBytesMax))
        await this.call('append', { path, bytes: rest.toString('base64', 0, uploadBytesMax) });
    }
    await this.call('append', { path, bytes: rest.toString('base64') });
  }

  async *download(path: string): AsyncGenerator<Buffer> {
    for (let offset = 0; ;) {
      const chunk = Buffer.from(await this.call<string>('read', { path, offset }), 'base64');
      if (chunk.length === 0) return;
      offset += chunk.length;
      yield chunk;
    }
  }

  async close(): Promise<void> {
    this.#ssh.stdin.end();
    const limit = setTimeout(() => {
      this.#ssh.kill();
      // A shared connection of ssh can keep the pipes open.
      for (const stream of [this.#ssh.stdout, this.#ssh.stderr]) stream.destroy();
    }, closeMsMax);
    await this.#ended;
    clearTimeout(limit);
  }

  async #exchange(line: string): Promise<unknown> {
    if (this.#failure !== null) throw this.#failure;
    const response = await new Promise<Response | CliError>((resolve) => {
      this.#respond = resolve;
      this.#ssh.stdin.write(`${line}\n`);
    });
    if (response instanceof CliError) throw response;
    if (response.problem !== undefined) throw refusedError(`${this.host}: ${printable(response.problem)}`);
    return response.result;
  }

  #readResponses(): void {
    let rest = '';
    this.#ssh.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop()!;
      if (rest.length > responseCharactersMax) this.#ssh.kill();
      for (const line of lines.filter((each) => each.startsWith(`${responsePrefix}{`))) {
        try {
          this.#respond(JSON.parse(line.slice(responsePrefix.length)) as Response);
        } catch {
          this.#ssh.kill();
        }
      }
    });
  }
}

/** Output of a machine, without control characters. */
export function printable(text: string): string {
  return text
    .trim()
    .split(/\r?\n/)
    .map((line) => oneLine(line))
    .join('\n  ');
}

export function failureOf(code: number | null, messages: string, host: string, user: string): CliError {
  if (code === lockedExitCode)
    return new ErrorWithAdvice(exitCodes.conflict, `another job works on ${host}`, 'Wait for its end, and run the command again');
  const trial = `ssh ${shellWord(`${user}@${host}`)} ${user === 'root' ? '' : 'sudo -n '}node --version`;
  const check = `Check that '${trial}' asks nothing and shows 18 or newer`;
  const said = printable(messages) || 'ssh has ended';
  if (/Permission denied \(|Too many authentication failures/.test(messages))
    return new Unreachable(`${host} refuses the login of ${user}: ${said}`, `Add your key, or set --ssh-user. ${check}`, true);
  if (messages.includes('Host key verification failed'))
    return new Unreachable(`ssh does not trust the key of ${host}: ${said}`, `Correct your file known_hosts. ${check}`, false);
  if (/^sudo: |sudoers/m.test(messages) && code !== sshExitCode)
    return new Unreachable(
      `sudo fails for ${user} on ${host}: ${said}`,
      `Allow sudo without a password, or set --ssh-user. ${check}`,
      true,
    );
  if (code !== sshExitCode && code !== null) return new Unreachable(`the job cannot run on ${host}: ${said}`, check, code > 0);
  return new Unreachable(`cannot reach ${host}: ${said}`, `${check}, or set --ssh-user`, false);
}
