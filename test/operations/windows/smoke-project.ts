import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';

const waitMsMax = 60_000;
const pollMs = 50;

/** Node.js cannot send Ctrl-C on Windows, so the program raises the event itself when its input ends. */
const interruptHook = "data:text/javascript,process.stdin.resume().on('end',()=>process.emit('SIGINT','SIGINT'))";

/** Polls a state without an event, such as the end of another program's child. The script runs without the libraries of a clone. */
export async function until(what: string, isDone: () => boolean): Promise<void> {
  for (const endMs = performance.now() + waitMsMax; !isDone(); await setTimeout(pollMs))
    assert.ok(performance.now() < endMs, `waited in vain for ${what}`);
}

export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** The first of `count` free ports, below those that systems give to outgoing connections. */
export async function freePorts(count: number): Promise<number> {
  const first = 10_000 + Math.floor(Math.random() * 9000);
  for (let port = first; port < first + count; port++) {
    const isFree = await new Promise((done) => {
      const server = createServer().once('error', () => done(false));
      server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
    });
    if (!isFree) return await freePorts(count);
  }
  return first;
}

export class Program {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<unknown>;
  stdout = '';
  stderr = '';

  constructor(child: ChildProcessWithoutNullStreams) {
    this.child = child;
    child.stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.stderr += text));
    this.ended = once(child, 'close');
  }

  /** Waits for matching output. Fails if the program ends first. */
  prints(pattern: RegExp): Promise<RegExpExecArray> {
    return new Promise((done, reject) => {
      const check = (): void => {
        const found = pattern.exec(this.stdout + this.stderr);
        if (found !== null) done(found);
      };
      const fail = (): void => reject(new Error(`${pattern} is missing in:\n${this.stdout}${this.stderr}`));
      for (const stream of [this.child.stdout, this.child.stderr]) stream.on('data', check);
      AbortSignal.timeout(waitMsMax).addEventListener('abort', fail);
      this.ended.then(fail, reject);
      check();
    });
  }

  /** Closes the input. Returns the standard output after success, and otherwise the messages. */
  async ends(exitCode = 0): Promise<string> {
    this.child.stdin.end();
    await until(`the end of ${this.child.spawnargs.join(' ')}`, () => (this.child.exitCode ?? this.child.signalCode) !== null);
    await this.ended;
    assert.equal(this.child.exitCode, exitCode, `exit code ${this.child.exitCode}:\n${this.stdout}${this.stderr}`);
    return (exitCode === 0 ? this.stdout : this.stderr).trim();
  }
}

/** The folder of a user, with a space and a letter outside ASCII in its path. */
export class Project {
  readonly folder = mkdtempSync(join(tmpdir(), 'env-cli ü-'));
  readonly env: NodeJS.ProcessEnv;
  readonly program: string;
  readonly #started: Program[] = [];

  constructor(installation: string) {
    this.program = resolve(installation, 'node_modules/env-cli/apps/cli/bin/env-cli.js');
    const inherited = Object.entries(process.env).filter(([name]) => !/^(?:ENV_CLI_|XDG_|npm_|HOME$|PSModulePath$)/i.test(name));
    const home = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
    // By default, a command waits only 3 s for a member. A busy machine can need more.
    const own = { [home]: this.folder, ENV_CLI_TIMEOUT: '60s', npm_config_update_notifier: 'false' };
    this.env = { ...Object.fromEntries(inherited), ...own };
  }

  start(file: string, ...args: readonly string[]): Program {
    this.#started.push(new Program(spawn(file, args, { cwd: this.folder, env: this.env })));
    return this.#started.at(-1)!;
  }

  /** `words` is split at spaces, and `more` is not. */
  cli(words: string, ...more: readonly string[]): Program {
    return this.start(process.execPath, this.program, ...words.split(' '), ...more);
  }

  /** Like {@link cli}, but {@link Program.ends} acts like Ctrl-C. */
  interruptible(words: string): Program {
    return this.start(process.execPath, '--import', interruptHook, this.program, ...words.split(' '));
  }

  path(file: string): string {
    return join(this.folder, file);
  }

  write(file: string, text: string): void {
    writeFileSync(this.path(file), text);
  }

  contains(file: string, text: string): Promise<void> {
    return until(`${text} in ${file}`, () => existsSync(this.path(file)) && readFileSync(this.path(file), 'utf8').includes(text));
  }

  async remove(): Promise<void> {
    for (const { child } of this.#started) {
      child.stdin.destroy();
      child.kill();
    }
    await Promise.allSettled(this.#started.map(({ ended }) => ended));
    rmSync(this.folder, { recursive: true, maxRetries: 20 });
  }
}
