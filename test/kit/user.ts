import assert from 'node:assert/strict';
import { resolve } from 'node:path';

import { type Client, connect, type ClientOptions } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { run, type RunOptions } from '../../apps/cli/src/testing/run-program.ts';
import { countingVariables } from './failed-attempts.ts';
import { closedAtEnd } from './lifetime.ts';
import { Program, type ProgramOptions, Result } from './program.ts';

/** The command line as the package starts it. */
export const cliCommand: readonly string[] = [process.execPath, resolve('apps/cli/bin/env-cli.js')];

/** The words of a command. In a string, spaces separate them, single quotes work as in a shell, and a first `env-cli` is optional. */
export type Line = string | readonly string[];

export interface UserOptions extends RunOptions {
  /** No output of a command in this process may contain this text. */
  readonly hides?: string;
}

export function wordsOf(line: Line): readonly string[] {
  if (typeof line !== 'string') return line;
  const words = line.replace(/^env-cli /, '').match(/(?:'[^']*'|\\'|\S)+/g) ?? [];
  return words.map((word) => word.replaceAll(/'([^']*)'|\\(')/g, '$1$2'));
}

/** A person or service with its settings. Commands run in this process, unless they are spawned. All functions work without their object. */
export class User {
  /** The variables of this user's commands. */
  readonly env: Readonly<Record<string, string>>;
  readonly #options: UserOptions;

  constructor(options: UserOptions = {}) {
    this.env = options.env ?? {};
    this.#options = options;
  }

  /** The same user with other defaults. `env` adds variables. */
  readonly with = (options: UserOptions): User =>
    new User({ ...this.#options, ...options, env: { ...this.env, ...options.env } });

  /** Runs a command, with any exit code. */
  readonly attempt = async (line: Line, options: UserOptions = {}): Promise<Result> => {
    const { hides, ...all } = this.with(options).#options;
    const result = new Result(await run(wordsOf(line), { now: () => new Date(), ...all }));
    if (hides !== undefined) assert(!result.output.includes(hides), `${String(line)} shows ${hides}`);
    return result;
  };

  /** Runs a command. Throws with its output unless it ends with `exitCode`, which defaults to 0. */
  readonly run = async (line: Line, options: UserOptions & { readonly exitCode?: number } = {}): Promise<Result> =>
    (await this.attempt(line, options)).expecting(options.exitCode ?? 0, String(line));

  /** Like {@link run}, but returns only standard output followed by standard error. */
  readonly output = async (...args: Parameters<User['run']>): Promise<string> => (await this.run(...args)).output;

  /** Runs one command after another. All must succeed. */
  readonly runAll = async (...lines: readonly Line[]): Promise<void> => {
    for (const line of lines) await this.run(line);
  };

  /** Repeats a command until its output has this text. A timeout shows the last output. */
  readonly waitFor = (line: Line, wanted: string | RegExp): Promise<Result> => {
    let last = '';
    // `eventually` would repeat a command that shows a hidden text.
    return until(async () => {
      const result = await this.attempt(line);
      last = result.output;
      return (typeof wanted === 'string' ? last.includes(wanted) : wanted.test(last)) && result;
    }).catch((cause: unknown) => {
      throw new Error(`${String(wanted)} did not appear. The last output of ${String(line)}:\n${last}`, { cause });
    });
  };

  /** Starts the built command line as a process. `env` adds variables. */
  readonly spawn = (line: Line, options?: ProgramOptions): Program => this.start([...cliCommand, ...wordsOf(line)], options);

  /** Starts any program with this user's variables. `env` adds more. */
  readonly start = (command: readonly string[], options: ProgramOptions = {}): Program => {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    return new Program(command, {
      ...options,
      env: { PATH, NODE_COMPILE_CACHE, ...countingVariables(), ...this.env, ...options.env },
    });
  };

  /** A client of the SDK, which is closed at the end of the running test, block or file. It connects at its first call. */
  readonly client = async (options: ClientOptions = {}): Promise<Client> => {
    const { ENV_CLI_ENDPOINT: addresses, ENV_CLI_TOKEN: token } = this.env;
    const { ENV_CLI_CA: caFile, ENV_CLI_CERT: certFile, ENV_CLI_KEY: keyFile } = this.env;
    const tls = caFile === undefined ? {} : { tls: { caFile, ...(certFile && keyFile ? { certFile, keyFile } : {}) } };
    return closedAtEnd(
      await connect(addresses!, {
        timeoutMs: 60_000,
        lazy: true,
        ...tls,
        ...(token ? { credentials: async () => token } : {}),
        ...options,
      }),
    );
  };
}

/** A user without a certificate or token, for an address that no cluster of the kit has. */
export function userAt(addresses: string, env: Readonly<Record<string, string>> = {}): User {
  return new User({ env: { ENV_CLI_ENDPOINT: addresses, ENV_CLI_TIMEOUT: '60s', ...env } });
}
