// Many clients of the SDK, each with its own connection. The process fails if a watch skips or repeats a change.

import { setTimeout as pause } from 'node:timers/promises';

import type { Watch } from '@env-cli/client';

import { sdkOf } from './build.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import {
  groupedEnvironmentName,
  groupsCount,
  machineTimeMs,
  type ManyWatchesCommand,
  type ManyWatchesEvent,
  type ManyWatchesStart,
  watchesPerConnection,
} from './many-watches-messages.ts';

/** Number of clients that connect and start their watches at the same time. */
const startingMax = 16;
const pollMs = 20;
const lateMs = 1000;

const { addresses, caFile, build } = JSON.parse(process.argv[2] ?? '') as ManyWatchesStart;
const { connect } = await sdkOf(build);
const notify = (event: ManyWatchesEvent): void => void process.send?.(event);

let histogram = new LatencyHistogram();
let interruptions = 0;
const onInterrupted = (): void => void interruptions++;
let caughtUpMs = 0;
const onResumed = (): void => void (caughtUpMs = machineTimeMs());

async function consume(watch: Watch, name: string): Promise<void> {
  let expected = 2;
  for await (const event of watch) {
    if (event.kind !== 'changes') continue;
    for (const { environment, version, variables } of event.changes) {
      if (environment !== name || version !== expected)
        throw new Error(`expected version ${expected} of ${name}, got ${version} of ${environment}`);
      expected++;
      // The secret is the time at which its write was due.
      const dueMs = Number(variables[0]?.after?.value);
      if (!(dueMs > 0)) throw new Error(`version ${version} of ${name} lacks its secret`);
      const nowMs = machineTimeMs();
      histogram.note(nowMs - dueMs);
      if (nowMs - dueMs > lateMs) caughtUpMs = nowMs;
    }
  }
}

async function watchGroup(group: number, token: string): Promise<void> {
  const client = await connect(addresses, { tls: { caFile }, credentials: () => Promise.resolve(token) });
  const started = Array.from({ length: watchesPerConnection }, (_, n) => {
    const name = groupedEnvironmentName(group * watchesPerConnection + n);
    const watch = client.environments.watch({ name, view: 'full', onInterrupted, onResumed });
    void consume(watch, name);
    return watch.started;
  });
  await Promise.all(started);
}

async function watchAll(tokens: readonly string[]): Promise<void> {
  const waiting = tokens.entries();
  const starter = async (): Promise<void> => {
    for (const [n, token] of waiting) await watchGroup(n % groupsCount, token);
  };
  await Promise.all(Array.from({ length: startingMax }, starter));
  notify({ kind: 'watching' });
}

async function collect(events: number): Promise<void> {
  while (histogram.total < events) await pause(pollMs);
  notify({ kind: 'collected', counts: histogram.counts, interruptions, caughtUpMs });
  histogram = new LatencyHistogram();
}

process.once('disconnect', () => process.exit(0));
process.on(
  'message',
  (command: ManyWatchesCommand) => void (command.kind === 'watch' ? watchAll(command.tokens) : collect(command.events)),
);
notify({ kind: 'ready' });
