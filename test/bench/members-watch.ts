import { CostWatch } from './cost-watch.ts';
import type { Measurement } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';

const requestMsMax = 10_000;

/** Observes our members until `end()`. */
export class MembersWatch {
  readonly #ours: OurCluster;
  readonly #cost: CostWatch;

  constructor(ours: OurCluster) {
    this.#ours = ours;
    this.#cost = new CostWatch(ours.pids);
  }

  /** The delay is the highest of all members in the last minute. */
  async end(operations: number): Promise<Pick<Measurement, 'cost' | 'consensusDelayMs'>> {
    const cost = this.#cost.end(operations);
    return { cost, consensusDelayMs: Math.max(...(await metricsOf(this.#ours)).map(consensusDelayMs)) };
  }
}

/** The newest term that a member knows. Each election starts a new one. */
export async function termOf(ours: Pick<OurCluster, 'cluster'>): Promise<number> {
  return Math.max(...(await metricsOf(ours)).map((text) => metric(text, 'env_cli_raft_term')));
}

function consensusDelayMs(text: string): number {
  return metric(text, 'env_cli_event_loop_delay_seconds{thread="consensus",quantile="0.99"}') * 1000;
}

function metric(text: string, series: string): number {
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${series} `));
  if (line === undefined) throw new Error(`a member does not report ${series}`);
  return Number(line.slice(series.length));
}

async function metricsOf({ cluster }: Pick<OurCluster, 'cluster'>): Promise<string[]> {
  return await Promise.all(
    cluster.members.map(async ({ metricsHost, metricsPort }) => {
      const response = await fetch(`http://${metricsHost}:${metricsPort}/metrics`, { signal: AbortSignal.timeout(requestMsMax) });
      return await response.text();
    }),
  );
}
