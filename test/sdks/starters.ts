import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';

import { until } from '@env-cli/support/testing';

import type { Env } from './driver.ts';
import { cliProgram } from './secured-cluster.ts';

/** A program that starts a command with variables, and its first arguments. */
export type Starter = readonly [string, ...string[]];

export const nodeStarter: Starter = [process.execPath, cliProgram, 'run'];
export const printVariables = ['--', '/usr/bin/env', '-0'] as const;

export interface Outcome {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** The output of {@link printVariables}. */
  readonly variables: Env;
}

/** One run of a starter. */
export class Start {
  readonly process: ChildProcessWithoutNullStreams;
  readonly outcome: Promise<Outcome>;
  #stderr = '';

  constructor([program, ...first]: Starter, args: readonly string[], env: Env) {
    this.process = spawn(program, [...first, ...args], { env, timeout: 180_000, killSignal: 'SIGKILL' });
    this.process.stdin.end();
    let stdout = '';
    this.process.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    this.process.stderr.setEncoding('utf8').on('data', (text: string) => (this.#stderr += text));
    this.outcome = once(this.process, 'close').then(([exitCode]) => {
      const pairs = stdout
        .split('\0')
        .slice(0, -1)
        .map((entry) => entry.split(/=(.*)/s, 2));
      return { exitCode: exitCode as number | null, stdout, stderr: this.#stderr, variables: Object.fromEntries(pairs) as Env };
    });
  }

  /** Resolves with the messages when the starter has reported that it waits. */
  waits(): Promise<string> {
    return until(() => this.#stderr.includes('waiting for') && this.#stderr, 60_000);
  }
}
