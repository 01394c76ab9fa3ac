import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { smallFiles } from '../../../../test/support/cluster.ts';

const programs = {
  member: fileURLToPath(new URL('../../../../dist/lib/main.js', import.meta.url)),
  cluster: fileURLToPath(new URL('../../../../dist/lib/local-cluster.js', import.meta.url)),
} as const;

/** A process that runs `env-cli-server` or the program behind `npm start`. */
export class Program {
  readonly child: ChildProcess;
  readonly exited: Promise<number | null>;
  /** All output, of stdout and stderr. */
  output = '';
  readonly #ready: Promise<void>;
  /** Called at the next output. */
  readonly #listeners: (() => void)[] = [];

  constructor(args: readonly string[], env: Readonly<Record<string, string>> = {}, which: keyof typeof programs = 'member') {
    const program = programs[which];
    if (!existsSync(program)) throw new Error(`${program} does not exist. Run npm run build first`);
    // These programs run for seconds, so the early optimization of their code would only cost time.
    this.child = spawn(process.execPath, ['--efficiency-mode', '--disable-warning=ExperimentalWarning', program, ...args], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...smallFiles, ...env },
    });
    for (const stream of [this.child.stdout!, this.child.stderr!]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
        for (const notify of this.#listeners.splice(0)) notify();
      });
    }
    this.exited = once(this.child, 'close').then(([code]) => code as number | null);
    this.#ready = once(this.child, 'message').then(() => undefined);
  }

  /**
   * Resolves when the output after the first `from` characters contains `words`. Rejects with the whole output if the process
   * ends first.
   */
  async waitForOutput(words: string, from = 0): Promise<void> {
    while (!this.output.includes(words, from)) {
      const more = new Promise<void>((resolve) => this.#listeners.push(resolve));
      if ((await Promise.race([more, this.exited])) !== undefined) throw new Error(`the program ended: ${this.output}`);
    }
  }

  /** Resolves when the process reports that it is ready. Rejects with the whole output if the process ends first. */
  async ready(): Promise<void> {
    const ended = this.exited.then((code) => {
      throw new Error(`the program ended with ${code}: ${this.output}`);
    });
    await Promise.race([this.#ready, ended]);
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.child.kill(signal);
    return this.exited;
  }
}
