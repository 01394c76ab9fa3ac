import { setTimeout } from 'node:timers/promises';

import type { EnvCliError, Live, LiveStatus, TrafficRouter } from '@env-cli/client';

import {
  describeServed,
  expired,
  valuesOf,
  waiting,
  withdrawalOf,
  type NoValues,
  type Served,
  type ServedEnvironment,
} from '../../consuming/served.ts';
import { refusedError } from '../../errors/cli-error.ts';
import type { AgentOptions } from './agent-options.ts';

/** Pause after a refused start. Each attempt without the right counts as a denial in the audit log. */
const retryMs = { denied: 30_000, other: 2000 } as const;

/** A live environment of the SDK that withdraws its values after a deletion or revocation, and that outlasts a refused start. */
export class FollowedEnvironment implements ServedEnvironment {
  readonly name: string;
  readonly #options: AgentOptions;
  readonly #startMs: number = performance.now();
  readonly #origins: readonly string[];
  #live: Live<unknown> | null = null;
  #hasServed = false;
  /** The last refusal of the cluster. An outage after it does not replace it. */
  #refusal: NoValues | null = null;

  /** `origins`: of the files that an earlier agent has written. */
  constructor(name: string, options: AgentOptions, origins: readonly string[] = []) {
    this.#origins = origins;
    this.name = name;
    this.#options = options;
  }

  get served(): Served {
    if (this.#live === null) return waiting;
    const { source, ageMs, deleted, problem } = this.#live.status;
    if (source === null || ageMs === null) return this.#withoutValues(problem?.message ?? waiting.why);
    if (deleted) return this.#refusal ?? { kind: 'missing', why: 'the environment was deleted' };
    // A copy that is far behind says nothing about the files of a previous agent.
    if (ageMs > this.#options.ageMsMax) return this.#hasServed ? expired : this.#withoutValues(problem?.message ?? expired.why);
    this.#hasServed = true;
    const { environment, elapsedMs, saving } = this.#live;
    return valuesOf(environment, source, elapsedMs, { saving, isFollowing: ageMs === 0 });
  }

  /** Where the served values came from. */
  get origin(): string {
    return this.#live!.origin;
  }

  /** The files of a previous agent expire too. */
  #withoutValues(why: string): NoValues {
    const state = this.#refusal ?? { ...waiting, why };
    return state.kind === 'waiting' && performance.now() - this.#startMs > this.#options.ageMsMax
      ? { ...state, kind: 'expired' }
      : state;
  }

  /** The state for the log. */
  get description(): string {
    const { problem = null, isMissing = false } = this.cache ?? {};
    // A missing file is normal at the first start.
    return `${describeServed(this.served)}${problem === null || isMissing ? '' : `; ${problem}`}`;
  }

  get cache(): LiveStatus['cache'] {
    return this.#live?.status.cache ?? null;
  }

  /** Why there are no updates, or null. */
  get outage(): EnvCliError | null {
    const { state, problem = null } = this.#live?.status ?? {};
    return state === 'away' || state === 'starting' ? problem : null;
  }

  /** Runs until `signal` aborts. Rejects if the name or the key of the cache is invalid. */
  async run(router: TrafficRouter, signal: AbortSignal, onChange: () => void): Promise<void> {
    while (!signal.aborted) {
      const live = router.live(this.name, { ...this.#options.live, continues: this.#origins, timeoutMs: Infinity, signal });
      this.#live = live;
      for await (const change of live) {
        this.#refusal = change.kind === 'deleted' ? withdrawalOf(live.status.problem) : null;
        onChange();
      }
      await live.close();
      const error: EnvCliError | null = live.status.problem;
      if (signal.aborted || error === null) return;
      if (error.code === 'INVALID_ARGUMENT') throw refusedError(`cannot follow ${JSON.stringify(this.name)}: ${error.message}`);
      this.#refusal = withdrawalOf(error) ?? { ...waiting, why: error.message };
      onChange();
      await setTimeout(retryMs[this.#refusal.kind === 'denied' ? 'denied' : 'other'], undefined, { signal }).catch(
        () => undefined,
      );
    }
  }
}
