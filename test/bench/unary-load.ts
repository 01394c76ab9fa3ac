import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { CpuWatch } from './cpu-watch.ts';
import { runGenerator } from './generator-run.ts';
import { MembersWatch } from './members-watch.ts';
import type { Measurement } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import { unaryRequests } from './requests.ts';
import { isUnary, type OurRun, type Times } from './workloads.ts';

/** The output of etcd/unary/main.go. */
export interface UnaryReport {
  readonly operations: number;
  readonly failures: number;
  readonly firstFailure: string;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Loads our leader with single gRPC calls. The requests are written to `directory`. */
export async function loadByUnary(
  ours: OurCluster,
  run: Pick<OurRun, 'operation' | 'inFlight' | 'connections'>,
  times: Times,
  how: { readonly generator: string; readonly directory: string },
): Promise<Measurement> {
  if (!isUnary(run.operation)) throw new TypeError(`the operation ${run.operation} has no unary load`);
  const { method, requests } = unaryRequests(run.operation);
  const file = join(how.directory, 'requests');
  writeFileSync(file, Buffer.concat(requests));
  const watch = new CpuWatch(ours.pids);
  const generated = runGenerator(
    how.generator,
    [
      `-address=${ours.leaderAddress}`,
      `-method=${method}`,
      `-requests=${file}`,
      `-clients=${run.inFlight}`,
      `-conns=${run.connections}`,
      `-warm=${times.warmMs}ms`,
      `-measure=${times.measureMs}ms`,
    ],
    times.warmMs + times.measureMs + 60_000,
  );
  // The generator counts no calls of the warm-up.
  const [output, membersWatch] = await Promise.all([generated, pause(times.warmMs).then(() => new MembersWatch(ours))]);
  const cpu = watch.end();
  const { operations, seconds, p50Ms, p99Ms, failures, firstFailure } = JSON.parse(output) as UnaryReport;
  const use = await membersWatch.end(operations);
  return { ratePerSecond: operations / seconds, p50Ms, p99Ms, failures, firstFailure, cpu, ...use };
}
