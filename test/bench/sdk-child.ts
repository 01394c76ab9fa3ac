import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';

import { sdkOf } from './build.ts';
import { Calls } from './calls.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { seed } from './our-cluster.ts';
import { largeEnvironmentsCount } from './payload.ts';
import type { SdkEvent, SdkCommand, SdkStart } from './sdk-messages.ts';

/** Pause in milliseconds after a failed call, so that constant failures do not cause a busy loop. */
const afterFailureMs = 5;

const { addresses, build, operation, inFlight, index } = JSON.parse(process.argv[2] ?? '') as SdkStart;
const notify = (event: SdkEvent): void => void process.send?.(event);

const { connect } = await sdkOf(build);
const client = await connect(addresses, { timeoutMs: 30_000 });
if (operation === 'batch') await seed(client, 'write-100-plain', largeEnvironmentsCount, index);
const calls = new Calls(client, operation, index);
const over = new AbortController();
/** The current measurement. Null during the warm-up. */
let histogram: LatencyHistogram | null = null;
let failures = 0;
let firstFailure = '';

async function worker(): Promise<void> {
  while (!over.signal.aborted) {
    const sentMs = performance.now();
    try {
      await calls.next();
      histogram?.note(performance.now() - sentMs);
    } catch (error) {
      if (over.signal.aborted) return;
      failures++;
      if (firstFailure === '') firstFailure = String(error);
      await pause(afterFailureMs);
    }
  }
}

// The parent process has exited, or it has received its results.
process.once('disconnect', () => process.exit(0));
const commandReceived = once(process, 'message') as Promise<[SdkCommand]>;
const workers = Array.from({ length: inFlight }, worker);
notify({ kind: 'loading' });

const [{ measureMs }] = await commandReceived;
const measured = new LatencyHistogram();
histogram = measured;
failures = 0;
const beganMs = performance.now();
await pause(measureMs);
histogram = null;
const seconds = (performance.now() - beganMs) / 1000;
over.abort();
notify({ kind: 'measured', seconds, counts: measured.counts, failures, firstFailure });
await Promise.all(workers);
await client.close();
