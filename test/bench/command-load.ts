import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import type { Load } from './load.ts';
import { median } from './measurement.ts';
import type { Secrets } from './production.ts';
import { quantile } from './quantile.ts';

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
  let next = 0;
  return {
    async measure(durationMs) {
      const [beganMs, timesMs] = [performance.now(), [] as number[]];
      do {
        const { name, values } = environments[next++ % environments.length]!;
        const startMs = performance.now();
        const { stdout } = await promisify(execFile)(program, argumentsFor(name), { env: { PATH: process.env['PATH'], ...env } });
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
    close: () => Promise.resolve(),
  };
}
