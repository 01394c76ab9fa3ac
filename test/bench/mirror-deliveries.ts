import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { LocalCluster } from '../support/cluster.ts';
import { DueEnvironments } from '../support/due-environments.ts';
import { type Build, ownBuild, sdkOf } from './build.ts';
import { termOf } from './members-watch.ts';
import { peakMemoryMib } from './mirror-burst.ts';
import { startSlowConsul } from './slow-consul.ts';
import { figure, textTable } from './text-table.ts';
import { threadTimeUs } from './thread-time.ts';

const environments = 10_000;
const waitMsMax = 300_000;

interface Setting {
  readonly responseMs: number;
  readonly callsPerSecond: number;
  /** Each mirror delivers all environments in one burst. */
  readonly mirrors: readonly string[];
}

const fast: Setting = { responseMs: 50, callsPerSecond: 100_000, mirrors: ['first', 'second', 'third'] };
/** With the rate in docs/mirrors/rules.md. */
const slow: Setting = { responseMs: 10_000, callsPerSecond: 10_000, mirrors: ['slow'] };

interface Burst {
  readonly seconds: number;
  /** Processor time for one delivery, on the leader and on each follower. */
  readonly leaderUs: number;
  readonly followerUs: number;
  readonly inFlightMax: number;
  /** The highest memory use of the leader before and after the burst. */
  readonly memoryMib: readonly [number, number];
}

/** M2: the processor time of a delivery, in turns with another build, and the deliveries in flight to a slow target. */
export async function measureDeliveries(data: string, against: Build | null, printLine: (text: string) => void): Promise<void> {
  printLine(
    `M2: ${environments} environments to Consul in each burst. A wrong value at the target or an election fails the run.`,
  );
  printLine(await measureProcessorTime(data, against));
  printLine(await measureInFlight(data));
}

async function measureProcessorTime(data: string, against: Build | null): Promise<string> {
  const builds = against === null ? [ownBuild] : [ownBuild, against];
  const rows = (await burstsOf(data, builds, fast)).map(([own, other], round) => [
    `${fast.mirrors[round]} burst`,
    ...[own!.leaderUs, own!.followerUs, other?.leaderUs, other?.followerUs].map((us) => figure(us)),
    figure(other && own!.leaderUs / other.leaderUs),
  ]);
  return textTable(['µs for a delivery', 'leader', 'follower', 'other leader', 'other follower', 'ratio of leaders'], rows);
}

async function measureInFlight(data: string): Promise<string> {
  const { inFlightMax, seconds, memoryMib } = (await burstsOf(data, [ownBuild], slow))[0]![0]!;
  return (
    `Responses after ${slow.responseMs / 1_000} s: ${inFlightMax} calls in flight at the target, all delivered in ${figure(seconds)} s. ` +
    `The peak memory of the leader grew from ${figure(memoryMib[0])} to ${figure(memoryMib[1])} MiB.`
  );
}

/** Returns the bursts by mirror and build. */
async function burstsOf(data: string, builds: readonly Build[], setting: Setting): Promise<Burst[][]> {
  const closing: (() => unknown)[] = [];
  try {
    const clusters: Deliver[] = [];
    for (const build of builds) clusters.push(await prepare(mkdtempSync(join(data, 'mirrors-')), build, setting, closing));
    const bursts: Burst[][] = [];
    for (const mirror of setting.mirrors) {
      const round: Burst[] = [];
      for (const deliver of clusters) round.push(await deliver(mirror));
      bursts.push(round);
    }
    return bursts;
  } finally {
    for (const close of closing.toReversed()) await close();
  }
}

/** Resumes a mirror. Rejects after an election, or if the target lacks a value. */
type Deliver = (mirror: string) => Promise<Burst>;

async function prepare(directory: string, build: Build, setting: Setting, closing: (() => unknown)[]): Promise<Deliver> {
  const target = await startSlowConsul(setting.responseMs);
  closing.push(() => target.close());
  const cluster = await LocalCluster.start({
    node: build.node,
    program: () => build.member,
    directory,
    env: { CONSUL_HTTP_ADDR: target.url },
  });
  closing.push(() => cluster.close());
  const client = await (await sdkOf(build)).connect(cluster.addresses, { timeoutMs: 60_000 });
  closing.push(() => client.close());
  const due = new DueEnvironments(environments);
  await due.create(client, setting.mirrors, setting.callsPerSecond);

  return async (mirror) => {
    const term = await termOf({ cluster });
    const leader = cluster.member((await client.cluster.status()).leaderId).process!.pid!;
    const followers = cluster.members.map((member) => member.process!.pid!).filter((pid) => pid !== leader);
    const read = () => ({
      ms: performance.now(),
      leaderUs: threadTimeUs([leader]),
      followerUs: threadTimeUs(followers) / followers.length,
      memoryMib: peakMemoryMib(leader),
    });
    const before = read();
    await client.mirrors.resume(mirror);
    const { behind } = await client.mirrors.wait({ names: [mirror], timeoutMs: waitMsMax });
    const after = read();
    const { values, inFlightMax } = await target.stats(due.keysOf(mirror));
    if (behind.length > 0 || !isDeepStrictEqual(values, due.values)) throw new Error('not all environments were delivered');
    if ((await termOf({ cluster })) !== term) throw new Error('there was an election during the deliveries');
    return {
      seconds: (after.ms - before.ms) / 1_000,
      leaderUs: (after.leaderUs - before.leaderUs) / environments,
      followerUs: (after.followerUs - before.followerUs) / environments,
      inFlightMax,
      memoryMib: [before.memoryMib, after.memoryMib],
    };
  };
}
