import { setTimeout as pause } from 'node:timers/promises';

import { delayMs, StretchedCluster } from '../consensus/faults/stretched-cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { callIntervalMs, callKinds, RegionLoad } from './stretched-load.ts';
import { figure, textTable } from './text-table.ts';

/** The region of each voter. */
const voterRegions = ['eu', 'us', 'ap'];
const regions = [...new Set(voterRegions)];
const leaderLosses = 20;
/** Number of planned transfers, and of losses of a region without the leader. */
const otherEvents = 4;
const latencyMs = 20_000;
/** Duration of the load before an event, and after the cluster has recovered from it. */
const marginMs = 1_500;
/** Time limit for a client to find the member in its region. */
const nearestMsMax = 60_000;
const pollMs = 50;
/** The time without service that an availability of 99.99 % allows in a year. */
const yearlyBudgetMs = 365 * 86_400_000 * 0.0001;

const leaderLost = 'region of the leader lost';

/** Measures latencies and the loss of regions in a stretched cluster, and returns the report. Throws if a write was lost. */
export async function measureStretched(directory: string): Promise<string> {
  const world = await StretchedCluster.start(voterRegions, { directory });
  try {
    return await new StretchedRun(world).measure();
  } finally {
    await world.close();
  }
}

class StretchedRun {
  readonly #world: StretchedCluster;
  readonly #ledger = new Ledger();
  /** Milliseconds by the line of the report. */
  readonly #samples = new Map<string, number[]>();
  #failures = 0;

  constructor(world: StretchedCluster) {
    this.#world = world;
  }

  async measure(): Promise<string> {
    const client = await this.#world.clientIn(regions[0]!);
    for (const region of regions) await client.environments.create(region);
    await this.#underLoad((loads, leading) => this.#latencies(loads, leading));
    for (let event = 0; event < otherEvents; event++) {
      const other = (leading: string): string => regions.filter((region) => region !== leading)[event % 2]!;
      await this.#underLoad((loads, leading) => this.#transfer(loads, other(leading)));
      await this.#underLoad((loads, leading) => this.#lose('another region lost', loads, other(leading), false));
    }
    for (let loss = 0; loss < leaderLosses; loss++)
      await this.#underLoad((loads, leading) => this.#lose(leaderLost, loads, leading, loss % 2 === 1));
    const violations = [...(await this.#ledger.violations(client)), ...this.#ledger.staleReads];
    if (violations.length > 0) throw new Error(`${violations.length} violations, the first: ${violations[0]}`);
    return this.#report();
  }

  /** Runs an event with a new client in each region. `leading` is the region of the leader. */
  async #underLoad(event: (loads: readonly RegionLoad[], leading: string) => Promise<void>): Promise<void> {
    const clients = await Promise.all(regions.map((region) => this.#world.clientIn(region)));
    const loads = regions.map((region, at) => new RegionLoad(region, clients[at]!, this.#ledger));
    try {
      const signal = AbortSignal.timeout(nearestMsMax);
      for (const { region, client } of loads)
        while (this.#world.regionOf((await client.cluster.status({ signal })).memberId) !== region) await pause(pollMs);
      await pause(marginMs);
      await event(loads, this.#world.regionOf((await clients[0]!.cluster.status()).leaderId));
    } finally {
      await Promise.all(loads.map((load) => load.stop()));
      for (const { failures } of loads) this.#failures += failures;
    }
  }

  async #latencies(loads: readonly RegionLoad[], leading: string): Promise<void> {
    const sinceMs = performance.now();
    await pause(latencyMs);
    for (const kind of callKinds) {
      for (const load of loads)
        this.#add(
          `${kind} in ${load.region === leading ? 'the region of the leader' : 'another region'}`,
          load.latenciesMs(kind, sinceMs),
        );
    }
  }

  async #transfer(loads: readonly RegionLoad[], region: string): Promise<void> {
    const sinceMs = performance.now();
    await loads[0]!.client.cluster.transferLeader(voterRegions.indexOf(region) + 1);
    await this.#recordPauses('planned transfer', loads, sinceMs);
  }

  /** Cuts a region off, and restores it. With `isKilled`, its members also end and start again. */
  async #lose(event: string, loads: readonly RegionLoad[], region: string, isKilled: boolean): Promise<void> {
    const { cluster } = this.#world;
    const killed = cluster.members.filter(({ id }) => isKilled && this.#world.regionOf(id) === region);
    const sinceMs = performance.now();
    await this.#world.cutOff(region);
    await Promise.all(killed.map(({ id }) => cluster.end(id)));
    await this.#recordPauses(
      event,
      loads.filter((load) => load.region !== region),
      sinceMs,
    );
    await this.#world.cutOff(null);
    for (const { id } of killed) cluster.startMember(id);
    await cluster.ready();
  }

  /** Waits until each client writes again, and records the longest pause among the clients. */
  async #recordPauses(event: string, loads: readonly RegionLoad[], sinceMs: number): Promise<void> {
    await Promise.all(loads.map(({ client, region }) => client.environments.set(region, { EVENT: String(sinceMs) })));
    await pause(marginMs);
    for (const kind of callKinds) {
      const pauseMs = Math.max(...loads.map((load) => load.pauseMs(kind, sinceMs)));
      this.#add(`${event}: pause of ${kind}s`, [pauseMs]);
      if (kind === 'write') process.stderr.write(`bench: ${event}: writes paused for ${figure(pauseMs)} ms\n`);
    }
  }

  #add(line: string, samplesMs: readonly number[]): void {
    this.#samples.set(
      line,
      [...(this.#samples.get(line) ?? []), ...samplesMs].toSorted((a, b) => a - b),
    );
  }

  #report(): string {
    const rows = [...this.#samples].map(([line, sorted]) => [
      line,
      String(sorted.length),
      ...[0.5, 0.99, 1].map((share) => figure(quantile(sorted, share))),
    ]);
    const pauses = this.#samples.get(`${leaderLost}: pause of writes`)!;
    const [medianMs, maximumMs] = [quantile(pauses, 0.5), quantile(pauses, 1)];
    const hasFailures = this.#failures > 0 || this.#ledger.failures.size > 0;
    return [
      `Voters in ${voterRegions.join(', ')}; ${delayMs} ms each way; ${1000 / callIntervalMs} calls of each kind per second in each region.`,
      textTable(['milliseconds', 'count', 'median', 'p99', 'maximum'], rows),
      `None of ${figure(this.#ledger.acknowledged.length)} acknowledged writes was lost or duplicated, and no strong read was stale.`,
      hasFailures
        ? `Calls failed: ${this.#failures} writes and eventual reads; reasons: ${[...this.#ledger.failures.keys()].join(', ')}.`
        : 'No call failed.',
      `The goals for the pause of writes (median < 3 s, maximum < 6 s) are ${medianMs < 3_000 && maximumMs < 6_000 ? 'met' : 'NOT met'}.`,
      `An availability of 99.99 % allows ${Math.floor(yearlyBudgetMs / maximumMs)} of the longest pauses in a year.`,
    ].join('\n');
  }
}

function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))]!;
}
