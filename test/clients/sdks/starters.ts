import { Program } from '../../kit/program.ts';
import { cliCommand } from '../../kit/user.ts';
import type { Env } from './driver.ts';

/** A program that starts a command with variables, and its first arguments. */
export type Starter = readonly string[];

/** The tests give a starter no home folder for its compiled code. */
export const nodeStarter: Starter = [
  '/usr/bin/env',
  `NODE_COMPILE_CACHE=${process.env['NODE_COMPILE_CACHE'] ?? ''}`,
  ...cliCommand,
  'run',
];
export const printVariables = ['--', '/usr/bin/env', '-0'] as const;

export interface Outcome {
  /** Null if a signal has ended the starter. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** The output of {@link printVariables}. */
  readonly variables: Env;
}

/** One run of a starter. */
export class Start extends Program {
  readonly outcome: Promise<Outcome> = this.result().then(({ stdout, stderr }) => {
    const pairs = stdout
      .split('\0')
      .slice(0, -1)
      .map((entry) => entry.split(/=(.*)/s, 2));
    return { exitCode: this.process.exitCode, stdout, stderr, variables: Object.fromEntries(pairs) as Env };
  });

  constructor(starter: Starter, args: readonly string[], env: Env) {
    super([...starter, ...args], { env });
  }
}
