import { join } from 'node:path';

import type { EtcdCluster } from './etcd-cluster.ts';
import { median } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import { etcdPutRequests, unaryRequests } from './requests.ts';
import { SlicedGenerator } from './sliced-generator.ts';
import { figure } from './text-table.ts';
import type { Times } from './workloads.ts';

/**
 * The speed of a shared machine changes within seconds, so slices are short. They are still several times as long as the 100 ms for which
 * etcd delays its commits, so that little work of one system falls into a slice of the other.
 */
const sliceMs = 500;

/** Factor for the warm-up, so that it creates all keys, and for the measurement, because the ratios of single pairs vary widely. */
const timesFactor = 4;

/** The median latencies of two adjacent slices. */
export interface SlicePair {
  readonly oursMs: number;
  readonly etcdMs: number;
}

/** W1 with both systems in turn. The latencies are the medians of all slices. */
export interface Alternating extends SlicePair {
  readonly pairs: number;
  /** The median ratio of the pairs. */
  readonly ratio: number;
  /** The same for each round. */
  readonly roundRatios: readonly number[];
}

export interface AlternatingSystems {
  readonly ours: OurCluster;
  readonly etcd: EtcdCluster;
  /** The same load generator calls both systems. */
  readonly generator: string;
  /** For the files with the requests. */
  readonly directory: string;
}

/** Sends one write at a time to the leaders of both systems in turn. */
export async function measureAlternating(systems: AlternatingSystems, { warmMs, measureMs }: Times): Promise<SlicePair[]> {
  const { generator, directory } = systems;
  const etcdAddress = await systems.etcd.leaderEndpoint();
  const ours = new SlicedGenerator({
    generator,
    address: systems.ours.leaderAddress,
    file: join(directory, 'requests'),
    ...unaryRequests('write-plain'),
  });
  const etcd = new SlicedGenerator({ generator, address: etcdAddress, file: join(directory, 'puts'), ...etcdPutRequests() });
  try {
    for (const system of [ours, etcd]) await system.measure(warmMs * timesFactor);
    const pairs: SlicePair[] = [];
    while (pairs.length * sliceMs < measureMs * timesFactor) {
      // The order changes, so that neither system gains from a drift of the machine.
      if (pairs.length % 2 === 0) pairs.push({ oursMs: await ours.measure(sliceMs), etcdMs: await etcd.measure(sliceMs) });
      else pairs.push({ etcdMs: await etcd.measure(sliceMs), oursMs: await ours.measure(sliceMs) });
    }
    return pairs;
  } finally {
    await Promise.all([ours.close(), etcd.close()]);
  }
}

export function alternatingOf(rounds: readonly (readonly SlicePair[])[]): Alternating {
  const pairs = rounds.flat();
  return {
    pairs: pairs.length,
    oursMs: median(pairs.map((pair) => pair.oursMs)),
    etcdMs: median(pairs.map((pair) => pair.etcdMs)),
    ratio: medianRatio(pairs),
    roundRatios: rounds.map(medianRatio),
  };
}

function medianRatio(pairs: readonly SlicePair[]): number {
  return median(pairs.map(({ oursMs, etcdMs }) => oursMs / etcdMs));
}

export function formatAlternating({ pairs, oursMs, etcdMs, ratio, roundRatios }: Alternating): string {
  return (
    `W1 unary, alternating with etcd in ${pairs} pairs of ${sliceMs} ms: p50 ${figure(oursMs)} ms, etcd ${figure(etcdMs)} ms; ` +
    `ratio ${figure(ratio)} (rounds: ${roundRatios.map(figure).join(', ')}; goal ≤ 1)`
  );
}
