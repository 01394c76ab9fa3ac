import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { ended } from './client-process.ts';
import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import type { Load } from './load.ts';
import type { HttpsRequests, UnaryRequests } from './requests.ts';
import type { OurRun } from './workloads.ts';

/** The output of etcd/unary/main.go. */
interface UnaryReport {
  readonly operations: number;
  readonly failures: number;
  readonly firstFailure: string;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface UnaryGenerator {
  /** The program of etcd/unary. */
  readonly generator: string;
  /** For the files with the requests. */
  readonly directory: string;
}

export interface UnaryTarget {
  readonly leaderAddress: string;
  readonly pids: readonly number[];
  /** Receives the number of successful calls of each measurement. */
  readonly onCalls?: (count: number) => void;
}

/** Loads the leader of any system with single calls from the load generator in Go. */
export function unaryLoad(
  { leaderAddress, pids, onCalls }: UnaryTarget,
  calls: UnaryRequests | HttpsRequests,
  { inFlight, connections }: Pick<OurRun, 'inFlight' | 'connections'>,
  { generator, directory }: UnaryGenerator,
): Load {
  const file = join(directory, `requests-${randomUUID()}`);
  writeFileSync(file, 'ca' in calls ? JSON.stringify(calls) : Buffer.concat(calls.requests), { mode: 0o600 });
  const target = [`-address=${leaderAddress}`, 'ca' in calls ? '-https' : `-method=${calls.method}`, `-requests=${file}`];
  const child = spawn(generator, [...target, `-clients=${inFlight}`, `-conns=${connections}`], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  // `measure` reports a generator that has exited.
  child.stdin.on('error', () => undefined);
  const reports = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async measure(durationMs) {
      const [cpu, cost] = [new CpuWatch(pids, [child.pid!]), new CostWatch(pids)];
      child.stdin.write(`${durationMs}ms\n`);
      const line = await reports.next();
      if (line.done === true) throw new Error('the load generator has exited');
      const { operations, seconds, ...figures } = JSON.parse(line.value) as UnaryReport;
      onCalls?.(operations);
      return { ratePerSecond: operations / seconds, ...figures, cpu: cpu.end(), cost: cost.end(operations) };
    },
    async close() {
      await ended(child);
      rmSync(file, { force: true });
    },
  };
}
