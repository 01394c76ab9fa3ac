// The faulty program of `--isolation`. The first message starts its load. Each further one asks for the counts since the previous one.

import { once } from 'node:events';

import { clientOf, type LoadName, loads, type GreedyStart } from './greedy-loads.ts';

export type GreedyEvent =
  | { readonly kind: 'ready' }
  | { readonly kind: 'counts'; readonly completed: number; readonly failed: number; readonly lastFailure: string };

const notify = (event: GreedyEvent): void => void process.send?.(event);
process.once('disconnect', () => process.exit(0));
notify({ kind: 'ready' });
const [start] = (await once(process, 'message')) as [GreedyStart & { readonly load: LoadName }];
const client = await clientOf(start);
let counts = { completed: 0, failed: 0, lastFailure: '' };
let startedCount = 0;
/** Each run writes other values than the previous one. */
const firstNumber = Date.now() * 1_000;

async function call(): Promise<void> {
  try {
    await loads[start.load](client, firstNumber + startedCount++, start);
    counts.completed++;
  } catch (error) {
    counts.failed++;
    counts.lastFailure = (error as { readonly reason?: string }).reason ?? String(error);
  }
}

function loop(): void {
  void call().then(() => setImmediate(loop));
}

const { offer } = start;
const startMs = performance.now();
if ('inFlight' in offer) for (let n = 0; n < offer.inFlight; n++) loop();
else
  setInterval(() => {
    const due = (offer.perSecond * (performance.now() - startMs)) / 1_000;
    for (let n = startedCount; n < due; n++) void call();
  }, 5);
process.on('message', () => {
  notify({ kind: 'counts', ...counts });
  counts = { completed: 0, failed: 0, lastFailure: '' };
});
notify({ kind: 'ready' });
