import { EtcdCluster, readKey } from './etcd-cluster.ts';
import { etcdLoad } from './etcd-load.ts';
import type { GoPrograms } from './go-programs.ts';
import type { Load, System } from './load.ts';
import { MembersWatch } from './members-watch.ts';
import type { OurCluster } from './our-cluster.ts';
import { randomValues, variableBytes } from './payload.ts';
import { etcdPutRequests, unaryRequests } from './requests.ts';
import { sdkLoad } from './sdk-load.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import { watchLoad } from './watch-load.ts';
import { etcdRuns, isUnary, type Line } from './workloads.ts';

/** Our members without TLS and access control. Without a generator, they have no unary lines. */
export function ourSystem(ours: OurCluster, generator: UnaryGenerator | null): System<Line> {
  const watch = new MembersWatch(ours);
  return {
    pids: ours.pids,
    async open(run) {
      await watch.sample();
      const load = await ourLoad(ours, run, generator);
      if (load === null) return null;
      return {
        ...load,
        async measure(durationMs) {
          const measured = await load.measure(durationMs);
          await watch.sample();
          return measured;
        },
      };
    },
    check: async () => watch.format(),
    close: () => ours.cluster.close(),
  };
}

async function ourLoad(ours: OurCluster, run: Line, generator: UnaryGenerator | null): Promise<Load | null> {
  if (!('way' in run)) return await watchLoad(ours, run);
  if (run.way === 'sdk') return await sdkLoad(ours, run);
  if (!isUnary(run.operation)) throw new TypeError(`the operation ${run.operation} has no unary load`);
  return generator && unaryLoad(ours, unaryRequests(run.operation), run, generator);
}

export async function startEtcdSystem(programs: GoPrograms, directory: string): Promise<System<Line>> {
  const etcd = await EtcdCluster.start(programs.etcd, directory);
  return {
    pids: etcd.pids,
    async open({ against }) {
      const run = etcdRuns.find(({ id }) => id === against);
      if (run === undefined) return null;
      await etcd.put(readKey, randomValues(1, variableBytes)[0]!);
      if (run.id !== 'put-1') return etcdLoad(etcd, programs.benchmark, run);
      // A slice has too few writes for the generator of etcd, which would start with the first key each time.
      const target = { leaderAddress: await etcd.leaderEndpoint(), pids: etcd.pids };
      return unaryLoad(target, etcdPutRequests(), run, { generator: programs.unary, directory });
    },
    close: () => etcd.close(),
  };
}
