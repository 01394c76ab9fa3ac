import { setTimeout as pause } from 'node:timers/promises';

import type { Watch } from '@env-cli/client';

import { sdkOf } from './build.ts';
import { Deliveries } from './deliveries.ts';
import { randomValues, smallVariableBytes, valuesCount, watchedEnvironmentName } from './payload.ts';
import type { WatchClientCommand, WatchClientEvent, WatchClientStart } from './watch-messages.ts';

/** Interval in milliseconds for the check whether all events have arrived. */
const pollMs = 5;

const start = JSON.parse(process.argv[2] ?? '') as WatchClientStart;
const { addresses, build, index, environments, watchesPerEnvironment, inFlight } = start;
const notify = (event: WatchClientEvent): void => void process.send?.(event);

const { connect } = await sdkOf(build);
const client = await connect(addresses, { timeoutMs: 60_000 });
const names = Array.from({ length: environments }, (_, n) => watchedEnvironmentName(index, n));
const values = randomValues(valuesCount, smallVariableBytes).map((value) => ({ VALUE: { value, secret: false } }));
let deliveries = new Deliveries(watchesPerEnvironment);
let written = 0;

async function write(): Promise<void> {
  const n = written++;
  const environment = names[n % environments]!;
  const { header } = await client.environments.set(environment, values[Math.floor(n / environments) % valuesCount]!, {
    createIfAbsent: true,
  });
  deliveries.acknowledged(header.revision, performance.now());
}

async function consume(watch: Watch): Promise<void> {
  for await (const event of watch) {
    if (event.kind !== 'changes') continue;
    for (const { revision } of event.changes) deliveries.delivered(revision, performance.now());
  }
}

async function measure({ writes, writesPerSecond }: WatchClientCommand): Promise<void> {
  deliveries = new Deliveries(watchesPerEnvironment);
  const beganMs = performance.now();
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < writes) {
      const dueMs = writesPerSecond === null ? 0 : (next * 1000) / writesPerSecond;
      next++;
      const waitMs = beganMs + dueMs - performance.now();
      if (waitMs > 0) await pause(waitMs);
      await write();
    }
  };
  await Promise.all(Array.from({ length: inFlight }, writer));
  const events = writes * watchesPerEnvironment;
  while (deliveries.total < events) await pause(pollMs);
  const seconds = (performance.now() - beganMs) / 1000;
  notify({ kind: 'delivered', events, seconds, counts: deliveries.histogram.counts });
}

// The parent process has exited, or it has received its results.
process.once('disconnect', () => process.exit(0));
process.on('message', (command: WatchClientCommand) => void measure(command));
for (let n = 0; n < environments; n += inFlight) await Promise.all(names.slice(n, n + inFlight).map(write));
const watches = names.flatMap((name) => Array.from({ length: watchesPerEnvironment }, () => client.environments.watch({ name })));
for (const watch of watches) void consume(watch);
await Promise.all(watches.map((watch) => watch.started));
notify({ kind: 'watching' });
