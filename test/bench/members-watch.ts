import type { OurCluster } from './our-cluster.ts';
import { figure } from './text-table.ts';

const requestMsMax = 10_000;
/** The goal for the 99th percentile of the event-loop delay, in milliseconds. */
const delayMsGoal = 20;

/** Observes the consensus threads of our members for the line E1. */
export class MembersWatch {
  readonly #ours: Pick<OurCluster, 'cluster'>;
  #firstTerm: number | null = null;
  #elections = 0;
  #delayMs = 0;

  constructor(ours: Pick<OurCluster, 'cluster'>) {
    this.#ours = ours;
  }

  /** Members report the highest delay of the last minute, so call this before the first load and after each measurement. */
  async sample(): Promise<void> {
    const texts = await metricsOf(this.#ours);
    const highest = (series: string): number => Math.max(...texts.map((text) => metric(text, series)));
    const term = highest('env_cli_raft_term');
    this.#firstTerm ??= term;
    this.#elections = term - this.#firstTerm;
    this.#delayMs = Math.max(
      this.#delayMs,
      highest('env_cli_event_loop_delay_seconds{thread="consensus",quantile="0.99"}') * 1000,
    );
  }

  format(): string {
    const delay = `E1: event-loop delay of the consensus threads, p99: up to ${figure(this.#delayMs)} ms (goal ≤ ${delayMsGoal})`;
    return `${delay}; elections without a fault: ${this.#elections} (goal 0)`;
  }
}

/** The newest term that a member knows. Each election starts a new one. */
export async function termOf(ours: Pick<OurCluster, 'cluster'>): Promise<number> {
  return Math.max(...(await metricsOf(ours)).map((text) => metric(text, 'env_cli_raft_term')));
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
