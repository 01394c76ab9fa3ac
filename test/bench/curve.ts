import { join } from 'node:path';

import type { Curve, CurvePanel, CurvePoint } from './curve-chart.ts';
import { EtcdCluster, readKey } from './etcd-cluster.ts';
import { etcdLoad } from './etcd-load.ts';
import type { GoPrograms } from './go-programs.ts';
import { measureOnce } from './load.ts';
import type { Measurement } from './measurement.ts';
import type { BenchOptions } from './options.ts';
import { startOurs } from './our-cluster.ts';
import { randomValues, variableBytes } from './payload.ts';
import { unaryRequests } from './requests.ts';
import { unaryLoad } from './unary-load.ts';
import type { EtcdRun, UnaryOperation, WorkloadName } from './workloads.ts';

/** The loads of the picture: the number of concurrent calls and their connections. */
const loads = [
  { inFlight: 1, connections: 1 },
  { inFlight: 8, connections: 1 },
  { inFlight: 32, connections: 4 },
  { inFlight: 128, connections: 8 },
  { inFlight: 512, connections: 16 },
  { inFlight: 1024, connections: 16 },
] as const;

interface Compared {
  readonly work: WorkloadName;
  readonly title: string;
  readonly operation: UnaryOperation;
  readonly command: EtcdRun['command'];
}

/** The operations of the picture. Each has the name of the workload that measures it at fixed loads. */
const operations: readonly Compared[] = [
  { work: 'W2', title: 'Writes (256 B)', operation: 'write-plain', command: 'put' },
  { work: 'R1', title: 'Strong reads (256 B)', operation: 'strong', command: 'range-linearizable' },
];

/** Measures unary writes and strong reads of both systems at several loads. `report` receives each result. */
export async function measureCurves(
  programs: GoPrograms,
  data: string,
  { only, warmMs, measureMs }: BenchOptions,
  report: (line: string, measured: Measurement) => void,
): Promise<CurvePanel[]> {
  const chosen = operations.filter(({ work }) => only.has(work));
  const curvesOf = async (
    system: string,
    measure: (one: Compared, load: (typeof loads)[number]) => Promise<Measurement>,
  ): Promise<Curve[]> => {
    const curves: Curve[] = [];
    for (const one of chosen) {
      const points: CurvePoint[] = [];
      for (const load of loads) {
        const measured = await measure(one, load);
        report(`${system}, ${one.operation}, ${load.inFlight} in flight`, measured);
        const { ratePerSecond, p50Ms, p99Ms } = measured;
        points.push({ inFlight: load.inFlight, ratePerSecond, p50Ms, p99Ms });
      }
      curves.push({ system, points });
    }
    return curves;
  };

  const etcd = await EtcdCluster.start(programs.etcd, join(data, 'etcd'));
  let etcdCurves: Curve[];
  try {
    await etcd.put(readKey, randomValues(1, variableBytes)[0]!);
    etcdCurves = await curvesOf('etcd', ({ command }, load) =>
      measureOnce(etcdLoad(etcd, programs.benchmark, { id: command, command, ...load }), { warmMs, measureMs }),
    );
  } finally {
    await etcd.close();
  }
  const ours = await startOurs(join(data, 'ours'));
  try {
    const how = { generator: programs.unary, directory: data };
    const ourCurves = await curvesOf('env-cli', ({ operation }, load) =>
      measureOnce(unaryLoad(ours, unaryRequests(operation), load, how), { warmMs, measureMs }),
    );
    return chosen.map(({ title }, at) => ({ title, curves: [ourCurves[at]!, etcdCurves[at]!] }));
  } finally {
    await ours.cluster.close();
  }
}
