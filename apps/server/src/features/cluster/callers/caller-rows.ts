import type { CallerLoad as WireLoad } from '@env-cli/wire';

import type { CallerLoad } from '../../../calls/callers/callers.ts';
import type { SpaceReserve } from '../../../calls/writes/space-reserve.ts';

export type CallerRow = Readonly<Omit<WireLoad, `$${string}` | 'blockable'>>;

export const resources = ['time', 'connections', 'space'] as const;

/** A caller is heavy from this share of the time of the API thread, or of the limit on connections. */
const heavyShare = 0.5;
/** While less than this share of a resource is in use, no caller is heavy in it. A fleet with one token is legitimate. */
const scarceShare = 0.8;
/** Small calls cost up to this multiple of their measured time. Any further work of the thread is that of the member itself. */
const transportFactorMax = 5;

/** What one member knows about its callers. */
export interface Measurements {
  readonly loads: readonly CallerLoad[];
  /** The share of the time in which the API thread has worked. */
  readonly busyShare: number;
  readonly connections: ReadonlyMap<string, number>;
  readonly connectionsMax: number;
  readonly additions: ReturnType<SpaceReserve['additions']>;
}

const inTenths = (value: number): number => Math.round(10 * value) / 10;
const idle = { timeShare: 0, callsPerSecond: 0, connections: 0, writtenBytes: 0n, addedBytes: 0n };

/** One row for each client of a member. */
export function rowsOf({ loads, busyShare, connections, connectionsMax, additions }: Measurements): CallerRow[] {
  // The transports do not measure their work, so the callers share it in proportion to their measured time.
  const measuredShare = loads.reduce((sum, { timeShare }) => sum + timeShare, 0);
  const factor = busyShare > measuredShare ? Math.min(transportFactorMax, busyShare / measuredShare) : 1;
  const isNearLimit = [...connections.values()].reduce((sum, count) => sum + count, 0) >= connectionsMax * scarceShare;
  return merged([
    ...loads.map(({ caller, timeShare, callsPerSecond, writtenBytes }) => ({
      ...idle,
      name: caller,
      // Faded sums never reach 0 by themselves.
      timeShare: Math.round(1_000 * timeShare * factor) / 1_000,
      callsPerSecond: inTenths(callsPerSecond),
      writtenBytes: BigInt(writtenBytes),
      heavyIn: busyShare >= scarceShare && timeShare * factor >= heavyShare ? ['time'] : [],
    })),
    ...Array.from(connections, ([name, count]) => ({
      ...idle,
      name,
      connections: count,
      heavyIn: isNearLimit && count >= connectionsMax * heavyShare ? ['connections'] : [],
    })),
    ...additions.map(({ principal, bytes, isHeavy }) => ({
      ...idle,
      name: principal,
      addedBytes: BigInt(bytes),
      heavyIn: isHeavy ? ['space'] : [],
    })),
  ]).filter(({ name }) => !name.startsWith('member:'));
}

/** Combines the rows with the same name. */
export function merged(rows: readonly CallerRow[]): CallerRow[] {
  return Array.from(Map.groupBy(rows, ({ name }) => name).values(), (same) =>
    same.reduce((a, b) => ({
      name: a.name,
      // An average would hide a caller that saturates one of many members.
      timeShare: Math.max(a.timeShare, b.timeShare),
      callsPerSecond: inTenths(a.callsPerSecond + b.callsPerSecond),
      connections: a.connections + b.connections,
      writtenBytes: a.writtenBytes + b.writtenBytes,
      // All members count the same history.
      addedBytes: a.addedBytes > b.addedBytes ? a.addedBytes : b.addedBytes,
      heavyIn: [...new Set([...a.heavyIn, ...b.heavyIn])],
    })),
  );
}

const figures: readonly ((row: CallerRow) => number)[] = [
  ({ heavyIn }) => heavyIn.length,
  ({ timeShare }) => timeShare,
  ({ callsPerSecond }) => callsPerSecond,
  ({ connections }) => connections,
  ({ writtenBytes }) => Number(writtenBytes),
  ({ addedBytes }) => Number(addedBytes),
];

/** The first `count` rows by each figure, so that a caller appears even if only one of its figures is high. */
export function heaviest(rows: readonly CallerRow[], count: number): CallerRow[] {
  const firsts = figures.flatMap((of) =>
    rows
      .filter((row) => of(row) > 0)
      .toSorted((a, b) => of(b) - of(a))
      .slice(0, count),
  );
  return [...new Set(firsts)].toSorted((a, b) => figures.reduce((order, of) => order || of(b) - of(a), 0));
}
