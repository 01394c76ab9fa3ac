import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';

import { CostWatch } from './cost-watch.ts';
import { environmentName } from './scale-environments.ts';
import type { Speed } from './scale-result.ts';
import type { ScaleSteps } from './scale-steps.ts';
import { figure } from './text-table.ts';
import type { Times } from './workloads.ts';

/** A cluster with the environments from 0 to `environments` − 1. */
export interface LoadedCluster {
  readonly client: Client;
  readonly pids: readonly number[];
  readonly environments: number;
}

type Kind = 'writes' | 'reads';

const callsInFlight = 2048;
const short: Times = { warmMs: 2000, measureMs: 6000 };
/** For writes to many environments. A short measurement after a pause would hide a disk that does not keep up. */
const sustained: Times = { warmMs: 10_000, measureMs: 20_000 };
/** Node.js optimizes functions that run often. Without this time, the new cluster would seem slower than it is. */
const first: Times = { warmMs: 10_000, measureMs: 2000 };
/** Each round measures both clusters, because the speed of a virtual machine changes within minutes. */
const roundsCount = 5;
/**
 * Writes before the measurement, as a share of the environments. They fill the write buffer of the members, which would otherwise
 * accept the measured writes without moving as many to the table.
 */
const fillShare = 1 / 8;

/** Compares random calls to both clusters, and records the round with the median ratio of each kind. */
export async function compareSpeeds(few: LoadedCluster, many: LoadedCluster, steps: ScaleSteps): Promise<void> {
  let written = 0;
  const call = ({ client, environments }: LoadedCluster, kind: Kind): Promise<unknown> => {
    const name = environmentName(Math.floor(Math.random() * environments));
    if (kind === 'reads') return client.environments.get(name);
    return client.environments.set(name, { LOG_LEVEL: `info-${written++}` });
  };
  const medianRound = async (kind: Kind): Promise<readonly [Speed, Speed]> => {
    const rounds: (readonly [Speed, Speed])[] = [];
    for (let left = roundsCount; left > 0; left--)
      rounds.push([
        await speedOf(few, () => call(few, kind)),
        await speedOf(many, () => call(many, kind), kind === 'writes' ? sustained : short),
      ]);
    steps.row(
      `${kind} with all environments ÷ with few, in each round`,
      rounds.map((round) => figure(ratioOf(round))).join(', '),
    );
    return rounds.toSorted((one, other) => ratioOf(one) - ratioOf(other))[rounds.length >> 1]!;
  };

  await speedOf(few, () => call(few, 'writes'), first);
  for (let left = many.environments * fillShare; left > 0;) {
    const before = written;
    const { perSecond } = await speedOf(many, () => call(many, 'writes'));
    left -= written - before;
    steps.note(`the write buffer is filled with ${figure(perSecond)} writes per second`);
  }
  const writes = await medianRound('writes');
  for (const cluster of [few, many]) await speedOf(cluster, () => call(cluster, 'reads'));
  const reads = await medianRound('reads');
  steps.result.speeds.push(
    { environments: few.environments, writes: writes[0], reads: reads[0] },
    { environments: many.environments, writes: writes[1], reads: reads[1] },
  );
}

function ratioOf([few, many]: readonly [Speed, Speed]): number {
  return many.perSecond / few.perSecond;
}

async function speedOf({ pids }: LoadedCluster, call: () => Promise<unknown>, { warmMs, measureMs } = short): Promise<Speed> {
  let calls = 0;
  const over = new AbortController();
  const worker = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await call();
      calls++;
    }
  };
  const workers = Promise.all(Array.from({ length: callsInFlight }, worker))
    // After a failed call, the other workers must not load the next steps.
    .finally(() => over.abort());
  await Promise.race([pause(warmMs), workers]);
  const [before, beganMs, watch] = [calls, performance.now(), new CostWatch(pids)];
  await Promise.race([pause(measureMs), workers]);
  const measured = calls - before;
  const speed = { perSecond: (measured * 1000) / (performance.now() - beganMs), cost: watch.end(measured) };
  over.abort();
  await workers;
  return speed;
}
