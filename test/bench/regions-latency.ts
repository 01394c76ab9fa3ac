import { until } from '@env-cli/support/testing';

import { buildPorcupine } from '../consensus/faults/porcupine.ts';
import type { LocalFederation } from '../regions/federation.ts';
import { RegionLoad } from '../regions/region-load.ts';
import { read, write } from '../regions/values.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { withEcho } from './regions-echo.ts';
import { offer, type Offered, place, type RegionRow, type RegionSizes } from './regions-line.ts';
import { secondsOf } from './scale-steps.ts';
import { figure } from './text-table.ts';

const callsPerSecond = 50;
const environmentsCount = 100;
const moves = 10;

function percentiles(latencies: LatencyHistogram, ...shares: readonly number[]): string {
  return `${shares.map((share) => figure(latencies.percentileMs(share))).join(' / ')} ms`;
}

function failedRow(what: string, { offered, succeeded }: Offered): RegionRow {
  return [`${what}: failed`, `${offered - succeeded} of ${offered}`, '0'];
}

/** From the acknowledgement at each home to the event of a watch in each other region. */
export async function measureConvergence(federation: LocalFederation, { durationMs }: RegionSizes): Promise<RegionRow[]> {
  const { names } = federation;
  const acknowledgedMs = new Map<string, number>();
  const eventsMs = new Map<string, number[]>();
  const watching = new AbortController();
  for (const home of names) {
    await place(federation, `${home}/`, home);
    for (const region of names.filter((name) => name !== home)) {
      const watch = federation.client(region).environments.watch({ prefix: `${home}/`, signal: watching.signal });
      const consume = async (): Promise<void> => {
        for await (const event of watch)
          for (const { variables } of event.kind === 'changes' ? event.changes : [])
            eventsMs.get(variables[0]!.after!.value!)!.push(performance.now());
      };
      consume().catch((error: unknown) => watching.abort(error));
      await watch.started;
    }
  }
  const counts = await offer(callsPerSecond * names.length, AbortSignal.timeout(durationMs ?? 600_000), async (index) => {
    const home = names[index % names.length]!;
    eventsMs.set(String(index), []);
    await write(federation.client(home), `${home}/${index % environmentsCount}`, String(index));
    acknowledgedMs.set(String(index), performance.now());
  });
  watching.signal.throwIfAborted();
  await until(() => [...acknowledgedMs.keys()].every((value) => eventsMs.get(value)!.length === names.length - 1));
  watching.abort();
  const latencies = new LatencyHistogram();
  for (const [value, atMs] of acknowledgedMs) for (const eventMs of eventsMs.get(value)!) latencies.note(eventMs - atMs);
  return [
    ['convergence: p50 / p99.9 / max', percentiles(latencies, 0.5, 0.999, 1), 'p50 < 150 ms, p99.9 < 1 s'],
    failedRow('convergence', counts),
  ];
}

/** Writes and strong reads at a copy, at the same time, so that reads also wait for changes. The echo has the rate of both together. */
export async function measureCalls(federation: LocalFederation, { durationMs }: RegionSizes): Promise<RegionRow[]> {
  await place(federation, 'calls/', 'eu');
  await write(federation.client('eu'), 'calls/0', 'first');
  const measure = async (
    what: string,
    call: (index: number) => Promise<unknown>,
    perSecond = callsPerSecond,
  ): Promise<RegionRow[]> => {
    const firstMs = 1000 * (await secondsOf(() => call(0)));
    const latencies = new LatencyHistogram();
    const counts = await offer(perSecond, AbortSignal.timeout(durationMs ?? 60_000), async (index) =>
      latencies.note(1000 * (await secondsOf(() => call(index + 1)))),
    );
    return [
      [`${what}: p50 / p99`, percentiles(latencies, 0.5, 0.99), 'p99 < 500 ms'],
      [`${what}: first call`, `${figure(firstMs)} ms`, ''],
      failedRow(what, counts),
    ];
  };
  const [writer, reader] = [await federation.connect('us'), await federation.connect('us')];
  const rows = await Promise.all([
    measure('write at a copy', (index) => write(writer, `calls/${index % environmentsCount}`, String(index))),
    measure('strong read at a copy', () => read(reader, 'calls/0')),
    withEcho(federation, (echo) => measure('bare echo', echo, 2 * callsPerSecond)),
  ]);
  return rows.flat();
}

/** Planned moves from region to region. Throws if a history is not linearizable. */
export async function measureMoves(federation: LocalFederation): Promise<RegionRow[]> {
  const porcupine = await buildPorcupine();
  if (typeof porcupine !== 'string') throw new Error(porcupine.missing);
  const { names } = federation;
  await place(federation, 'moved/', names[0]!);
  const [anywhere, slowest] = [new LatencyHistogram(), new LatencyHistogram()];
  let failedCount = 0;
  for (let move = 1; move <= moves; move++) {
    const to = names[move % names.length]!;
    const load = new RegionLoad(federation, `moved/${move}/`);
    try {
      await load.progressed(20);
      await federation.client(to).regions.movePlacement('moved/', to);
      await load.progressed(20);
    } finally {
      await load.stop();
    }
    const violations = await load.violations(to, porcupine);
    if (violations.length > 0) throw new Error(`the history of move ${move} is wrong: ${violations.slice(0, 5).join('; ')}`);
    const times = [...load.acknowledgedMs.values()];
    anywhere.note(longestGapMs(times.flat()));
    slowest.note(Math.max(...times.map(longestGapMs)));
    failedCount += load.failures.length;
  }
  return [
    ['move: pause of all writes, p50 / max', percentiles(anywhere, 0.5, 1), '< 1 s'],
    ['move: pause in the slowest region, p50 / max', percentiles(slowest, 0.5, 1), ''],
    ['move: failed calls', String(failedCount), '0'],
    ['move: linearizable histories', String(moves), String(moves)],
  ];
}

function longestGapMs(timesMs: readonly number[]): number {
  return timesMs
    .toSorted((one, other) => one - other)
    .reduce((longest, ms, at, all) => Math.max(longest, ms - (all[at - 1] ?? ms)), 0);
}
