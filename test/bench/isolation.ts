import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';

import { hangFault } from '../consensus/faults/hanging-disks.ts';
import { type Build, ownBuild, sdkOf } from './build.ts';
import { ended, nextEvent, startClient } from './client-process.ts';
import { type IsolationCase, isolationGroups } from './isolation-cases.ts';
import { memoriesOf, serviceEnvironment, type SharedCluster, startShared } from './isolation-cluster.ts';
import type { GreedyEvent } from './greedy-child.ts';
import type { BenchOptions } from './options.ts';
import { quantile } from './quantile.ts';
import { readersReport } from './readers.ts';
import { figure, textTable } from './text-table.ts';

const eventMsMax = 60_000;
const connectAttemptsMax = 30;
const heading = ['case', 'members', 'failed', 'p50 ms', 'times', 'p99 ms', 'other /s', 'MiB', 'stopped', 'also'];

interface Outcome {
  readonly timesMs: readonly number[];
  readonly failed: number;
  /** Completed calls of the other program. */
  readonly perSecond?: number;
  readonly note?: string;
}

/** Measures a service beside a faulty program or disk. With `--against`, both programs use the SDK of that build. */
export async function measureIsolation(data: string, options: BenchOptions, note: (line: string) => void): Promise<string> {
  const rows: string[][] = [];
  const sdk = options.against ?? ownBuild;
  for (const group of isolationGroups) {
    const cases = group.filter(({ name }) => options.only.has(name));
    if (cases.length === 0) continue;
    for (const build of new Set([sdk, ownBuild])) {
      await using shared = await startShared(build, resolve(data, 'isolation'), cases[0]);
      const quiet = await measure(shared, sdk, {}, { ...options, measureMs: 4_000 });
      let capacity = 0;
      for (const each of cases) {
        const { offer: asked = { inFlight: 0 } } = each;
        const offer = 'timesCapacity' in asked ? { perSecond: Math.round(asked.timesCapacity * capacity) } : asked;
        const { timesMs, failed, perSecond, note: also = '', memories } = await measure(shared, sdk, { ...each, offer }, options);
        if ('inFlight' in offer) capacity = perSecond ?? 0;
        const what = each.hangs
          ? `${each.hangs} hangs`
          : `${each.load}, ${'inFlight' in offer ? `${offer.inFlight} at once` : `${offer.perSecond}/s`}`;
        const p50 = quantile(timesMs, 0.5);
        rows.push([
          `${each.name} ${what}${each.atFollower ? ', service at a follower' : ''}`,
          build === ownBuild ? 'this' : 'other',
          `${failed} of ${timesMs.length}`,
          ...[p50, p50 / quantile(quiet.timesMs, 0.5), quantile(timesMs, 0.99), perSecond, Math.max(...memories)].map(figure),
          String(shared.cluster.members.length - memories.length),
          also,
        ]);
        note(rows.at(-1)!.join(' | '));
      }
    }
  }
  const reports = rows.length === 0 ? [] : [textTable(heading, rows)];
  if (options.only.has('N11')) reports.push(await readersReport({ sdk: await sdkOf(sdk) }));
  return reports.join('\n\n');
}

async function measure(
  shared: SharedCluster,
  sdk: Build,
  fault: Partial<IsolationCase>,
  options: BenchOptions,
): Promise<Outcome & { readonly memories: number[] }> {
  const { cluster, admin, caFile } = shared;
  await using stack = new AsyncDisposableStack();
  if (fault.quotaBytes !== undefined) await admin.cluster.setQuota(fault.quotaBytes);
  const { leaderId } = await admin.cluster.status();
  const { service, memberId } = await connectService(shared, sdk, fault.atFollower ? leaderId : null);
  stack.defer(() => service.close());
  await serve(service, 1_000);
  const measureMs = Math.max(options.measureMs, fault.measureMsMin ?? 0);
  if (fault.hangs !== undefined) {
    const id = fault.hangs === 'leader' ? leaderId : memberId;
    const disk = shared.disks[id - 1]!;
    disk.arm(hangFault(cluster.member(id).dataDir, 'whole disk'));
    stack.defer(() => disk.disarm());
    const [outcome, note] = await Promise.all([serve(service, measureMs), readinessOf(shared, id, measureMs)]);
    return { ...outcome, note, memories: memoriesOf(cluster) };
  }
  if (fault.load === undefined) return { ...(await serve(service, measureMs)), memories: memoriesOf(cluster) };

  const expiry = fault.load === 'expired token' ? { expireTime: new Date(Date.now() + 2_000) } : {};
  const other = await admin.identities.createToken('other', expiry);
  const child = startClient('greedy-child.ts', {});
  stack.defer(() => ended(child));
  const ask = <Kind extends GreedyEvent['kind']>(message: object, kind: Kind): Promise<Extract<GreedyEvent, { kind: Kind }>> => {
    child.send(message);
    return nextEvent<GreedyEvent, Kind>(child, kind, eventMsMax);
  };
  await nextEvent<GreedyEvent, 'ready'>(child, 'ready', eventMsMax);
  const addresses = fault.usesAllMembers ? cluster.addresses : cluster.member(leaderId).apiAddress;
  const httpAddress = shared.httpAddresses[leaderId - 1];
  await ask({ ...fault, sdk, caFile, httpAddress, addresses, token: other.token }, 'ready');
  const warmUp = await serve(service, fault.warmMs ?? options.warmMs);
  await ask({}, 'counts');
  const startMs = performance.now();
  const { timesMs, failed } = await serve(service, measureMs);
  const counts = await ask({}, 'counts');
  return {
    timesMs,
    failed: failed + warmUp.failed,
    perSecond: (1_000 * counts.completed) / (performance.now() - startMs),
    note: counts.failed === 0 ? '' : `other: ${counts.failed} × ${counts.lastFailure}`,
    memories: memoriesOf(cluster),
  };
}

async function readinessOf({ cluster }: SharedCluster, id: number, durationMs: number): Promise<string> {
  const startMs = performance.now();
  for (; performance.now() - startMs < durationMs; await pause(100))
    if (!(await cluster.isReady(id))) return `not ready after ${figure((performance.now() - startMs) / 1_000)} s`;
  return 'still ready';
}

/** The SDK chooses among all addresses. With its defaults, the first write takes it to the leader. */
async function connectService(
  { cluster, admin, caFile }: SharedCluster,
  sdk: Build,
  avoidedId: number | null,
): Promise<{ readonly service: Client; readonly memberId: number }> {
  const { connect } = await sdkOf(sdk);
  const { token } = await admin.identities.createToken('shop');
  const options = {
    tls: { caFile },
    credentials: () => Promise.resolve(token),
    ...(avoidedId !== null && { followLeader: false }),
  };
  for (let attempt = 0; attempt < connectAttemptsMax; attempt++) {
    const service = await connect(
      [0, 1, 2].map((n) => cluster.members[(n + attempt) % 3]!.apiAddress),
      options,
    );
    const { memberId } = (await service.environments.get(serviceEnvironment)).header;
    if (memberId !== avoidedId) return { service, memberId };
    await service.close();
  }
  throw new Error('the service reached no follower');
}

/** The service starts 10 strong reads and 2 writes a second, whether or not earlier calls have ended. */
async function serve({ environments }: Client, durationMs: number): Promise<Outcome> {
  const calls: Promise<number>[] = [];
  let failed = 0;
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await pause(1_000 / 12)) {
    const startMs = performance.now();
    const call =
      calls.length % 6 === 0
        ? environments.set(serviceEnvironment, { TIME: String(startMs) })
        : environments.get(serviceEnvironment, { consistency: 'strong', view: 'full' });
    calls.push(call.catch(() => failed++).then(() => performance.now() - startMs));
  }
  return { timesMs: await Promise.all(calls), failed };
}
