import { once } from 'node:events';

import type { EnvCliError, LivePrefix, TrafficRouter } from '@env-cli/client';

import { expired, valuesOf, waiting, type NoValues, type Served, type ServedPrefix } from '../../consuming/served.ts';
import { UpdateNotices } from '../../consuming/update-notices.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { FrozenNotices } from '../../output/frozen-notices.ts';
import type { AgentOptions } from './agent-options.ts';

/** The wait for the cluster at a start. It is shorter than for one environment, because the cache takes longer to load. */
const cacheAfterMs = 1000;

/** All environments with a prefix. The agent serves all of them or none, because a missing one would look deleted. */
export class FollowedPrefix implements ServedPrefix {
  readonly prefix: string;
  readonly #options: AgentOptions;
  readonly #notices: UpdateNotices;
  readonly #frozen: FrozenNotices;
  #notedSource: LivePrefix['status']['source'] = null;
  #live: LivePrefix | null = null;

  constructor(prefix: string, options: AgentOptions, log: (line: string) => void) {
    this.prefix = prefix;
    this.#options = options;
    this.#frozen = new FrozenNotices(log);
    this.#notices = new UpdateNotices((line) => log(`${prefix}: ${line}`));
  }

  /** Why nothing is served, or null. */
  get lack(): NoValues | null {
    if (this.#live === null) return waiting;
    const { source, ageMs, revocation, problem } = this.#live.status;
    if (revocation !== null) return { kind: 'denied', why: revocation.message };
    if (source === null) return { ...waiting, why: problem?.message ?? waiting.why };
    return ageMs > this.#options.ageMsMax ? expired : null;
  }

  servedOf(name: string): Served {
    const { lack } = this;
    if (lack !== null) return lack;
    const { environments, status, elapsedMs } = this.#live!;
    const environment = environments.get(name);
    if (environment === undefined)
      return { kind: 'missing', why: 'the environment does not exist, or the agent may not read it' };
    return valuesOf(environment, status.source!, elapsedMs, {
      saving: this.#live!.savingOf(name),
      isFollowing: status.ageMs === 0,
    });
  }

  /** Why there are no updates, or null. */
  get outage(): EnvCliError | null {
    return this.#live?.status.problem ?? null;
  }

  /** The state for the log. */
  get description(): string {
    const { lack } = this;
    const { source, region, cacheProblem } = this.#live?.status ?? {};
    const count = this.#live?.environments.size;
    const serving = `serving ${count} environment${count === 1 ? '' : 's'} from the ${source}${region ? ` ${region}` : ''}`;
    return `${lack === null ? serving : `not served: ${lack.why}`}${cacheProblem ? `; ${cacheProblem}` : ''}`;
  }

  /** Runs until `signal` aborts. Rejects if the prefix or the key of the cache is invalid. `onChange` gets no names for a new status. */
  async run(router: TrafficRouter, signal: AbortSignal, onChange: (names: readonly string[]) => void): Promise<void> {
    const { cache } = this.#options.live;
    const live = await router.follow(this.prefix, {
      ...(cache && { cache: { ...cache, afterMs: cacheAfterMs } }),
      onChange: (names) => {
        const problem = this.outage;
        if (problem === null) this.#notices.resumed();
        else if (this.lack === null || this.lack === expired) this.#notices.stopped(problem);
        this.#noteFrozen(names);
        onChange(names);
      },
    });
    this.#live = live;
    this.#noteFrozen([]);
    const error = signal.aborted ? null : await Promise.race([live.ended, once(signal, 'abort').then(() => null)]);
    if (error !== null) throw refusedError(`cannot follow ${JSON.stringify(this.prefix)}: ${error.message}`);
  }

  #noteFrozen(changed: readonly string[]): void {
    if (this.#live === null) return;
    const { environments, status } = this.#live;
    // A start from the cache reports no names.
    const names = status.source === this.#notedSource ? changed : [...changed, ...environments.keys()];
    this.#notedSource = status.source;
    for (const name of names) {
      const environment = environments.get(name);
      if (environment === undefined) this.#frozen.forget(name);
      else this.#frozen.update(environment);
    }
  }
}
