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
if (operation === 'batch-reveal') await seed(client, 'write-100-mixed', largeEnvironmentsCount, index);
const calls = new Calls(client, operation, index);

async function measure({ measureMs }: SdkCommand): Promise<void> {
  const histogram = new LatencyHistogram();
  const beganMs = performance.now();
  let failures = 0;
  let firstFailure = '';
  const worker = async (): Promise<void> => {
    for (let sentMs = performance.now(); sentMs < beganMs + measureMs; sentMs = performance.now()) {
      try {
        await calls.next();
        histogram.note(performance.now() - sentMs);
      } catch (error) {
        failures++;
        if (firstFailure === '') firstFailure = String(error);
        await pause(afterFailureMs);
      }
    }
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  notify({ kind: 'measured', seconds: (performance.now() - beganMs) / 1000, counts: histogram.counts, failures, firstFailure });
}

// The parent process has exited.
process.once('disconnect', () => process.exit(0));
process.on('message', (command: SdkCommand) => void measure(command));
notify({ kind: 'ready' });
