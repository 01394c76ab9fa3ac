import spawn from 'cross-spawn';

import { refusedError } from '../../errors/cli-error.ts';
import type { Io } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import type { CommandOptions } from './rotation-file.ts';
import type { Credential, Target, TargetFacts } from './target.ts';

const commandMsMax = 60_000;
const outputBytesMax = 1024 * 1024;
const messageCharactersMax = 500;

/** Runs a program for each step, with one line of JSON on its standard input. docs/security/rotation.md defines the steps. */
export class CommandTarget implements Target {
  readonly #options: CommandOptions;
  readonly #env: Io['env'];
  /** Removed from the messages of the program. */
  readonly #passwords = new Set<string>();

  constructor(options: CommandOptions, env: Io['env']) {
    this.#options = options;
    this.#env = env;
  }

  /** The program rejects lower generations instead. */
  async lock(): Promise<void> {}

  async inspect(): Promise<TargetFacts> {
    const { generation, enabled } = (this.#run({ step: 'inspect' }) ?? {}) as Partial<TargetFacts>;
    if (
      generation === undefined ||
      !Number.isInteger(generation) ||
      generation < 0 ||
      generation >= 1e14 ||
      !Array.isArray(enabled)
    )
      throw this.#failure('inspect', 'it must print JSON such as {"generation": 0, "enabled": []}');
    return { generation, enabled, connections: new Map() };
  }

  async login(credential: Credential): Promise<string | null> {
    const isAccepted = this.#run({ step: 'login', ...credential });
    if (typeof isAccepted !== 'boolean') throw this.#failure('login', 'it must print true or false');
    return isAccepted ? null : 'the command has rejected the login';
  }

  /** The step `login` of the program covers all addresses. */
  async prove(): Promise<[]> {
    return [];
  }

  async differences(): Promise<[]> {
    return [];
  }

  async claim(): Promise<void> {}

  async install(credential: Credential, generation: number): Promise<void> {
    this.#run({ step: 'install', generation, ...credential });
  }

  async change(step: string, user: string, generation: number): Promise<void> {
    this.#run({ step, generation, user });
  }

  async disconnect(user: string, generation: number): Promise<[]> {
    await this.change('disconnect', user, generation);
    return [];
  }

  async close(): Promise<void> {}

  /** Returns the output, or undefined if it is no JSON. */
  #run(request: { readonly step: string; readonly generation?: number } & Partial<Credential>): unknown {
    const { words, directory } = this.#options;
    if (request.password) this.#passwords.add(request.password).add(JSON.stringify(request.password).slice(1, -1));
    const { error, status, signal, stdout, stderr } = spawn.sync(words[0]!, words.slice(1), {
      cwd: directory,
      env: this.#env,
      input: `${JSON.stringify(request)}\n`,
      encoding: 'utf8',
      timeout: commandMsMax,
      killSignal: 'SIGKILL',
      maxBuffer: outputBytesMax,
    });
    const code = (error as NodeJS.ErrnoException | null | undefined)?.code;
    if (code === 'ETIMEDOUT') throw this.#failure(request.step, `it did not end within ${commandMsMax / 1000} s`);
    // With EPIPE, the program has ended before it has read its input. Its own message says more.
    if (error && (code !== 'EPIPE' || status === 0)) throw this.#failure(request.step, `it could not be run (${code})`);
    if (status !== 0) {
      const text = [...this.#passwords].reduce((rest, password) => rest.replaceAll(password, '(password)'), stderr).trim();
      const end = status === null ? `it was ended by ${signal}` : `its exit code is ${status}`;
      throw this.#failure(request.step, text === '' ? end : `${end}: ${oneLine(text.slice(-messageCharactersMax))}`);
    }
    try {
      return JSON.parse(stdout.trim());
    } catch {
      return undefined;
    }
  }

  #failure(step: string, problem: string): Error {
    const program = oneLine(this.#options.words[0]!);
    return refusedError(
      `the command ${program} has failed at the step ${step}: ${problem}. Fix the cause; the next run continues.`,
    );
  }
}
