import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

import { shellWord } from '@env-cli/support';

import { ended } from './client-process.ts';
import type { Load } from './load.ts';
import { median } from './measurement.ts';
import type { Secrets } from './production.ts';
import { quantile } from './quantile.ts';

const endLine = '# end of the output';

export interface Command {
  readonly program: string;
  /** The arguments that print the values of an environment. */
  readonly argumentsFor: (name: string) => readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Receives the number of successful starts of each measurement. */
  readonly onCalls: (count: number) => void;
}

/** Starts a command line for one environment after the other. Rejects if its output lacks a value. */
export function commandLoad({ program, argumentsFor, env, onCalls }: Command, environments: readonly Secrets[]): Load {
  // A fork of this large process takes over 5 ms, which is a fifth of a start of env-cli-run. A shell forks much faster.
  const shell = spawn('sh', { env: { PATH: process.env['PATH'], ...env }, stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: shell.stdout })[Symbol.asyncIterator]();
  const outputFor = async (name: string): Promise<string> => {
    const command = [program, ...argumentsFor(name)].map((word) => shellWord(word)).join(' ');
    shell.stdin.write(`${command} </dev/null || exit; echo; echo '${endLine}'\n`);
    let output = '';
    for (let line = await lines.next(); line.value !== endLine; line = await lines.next()) {
      if (line.done === true) throw new Error(`the command for ${name} has failed`);
      output += `${line.value}\n`;
    }
    return output;
  };
  let next = 0;
  return {
    async measure(durationMs) {
      const [beganMs, timesMs] = [performance.now(), [] as number[]];
      do {
        const { name, values } = environments[next++ % environments.length]!;
        const startMs = performance.now();
        const stdout = await outputFor(name);
        timesMs.push(performance.now() - startMs);
        if (Object.values(values).some((value) => !stdout.includes(value)))
          throw new Error(`the output for ${name} lacks a value`);
      } while (performance.now() - beganMs < durationMs);
      onCalls(timesMs.length);
      const ratePerSecond = (timesMs.length * 1000) / (performance.now() - beganMs);
      return {
        ratePerSecond,
        p50Ms: median(timesMs),
        p99Ms: quantile(timesMs, 0.99),
        failures: 0,
        firstFailure: '',
        cpu: null,
        cost: null,
      };
    },
    close: () => ended(shell),
  };
}
