import type { Identity } from '@env-cli/access';
import { LRUCache } from 'lru-cache';

import type { Demand } from './demand.ts';

/** Different denials that a member remembers. */
const denialsMax = 10_000;

/** Equal denials: the same caller, right and place. */
export interface Denial {
  readonly identity: Identity;
  readonly demand: Demand;
  /** The request was executed, because access control was in a dry run. */
  readonly isDryRun: boolean;
  count: number;
  /** Milliseconds since 1970. */
  lastMs: number;
}

/** The recent denials of this member, in memory. The audit log keeps them longer. */
export class Denials {
  readonly #denials = new LRUCache<string, Denial>({ max: denialsMax });
  readonly #counts = new Map<string, number>();

  readonly record = (identity: Identity, demand: Demand, isDryRun: boolean): void => {
    const { verb, namespace, name, reach } = demand;
    const figure = `access_denials_total{verb="${verb}",dry_run="${isDryRun}"}`;
    this.#counts.set(figure, (this.#counts.get(figure) ?? 0) + 1);
    const key = [identity.principal, verb, namespace, name, reach, isDryRun].join('\0');
    const denial = this.#denials.get(key) ?? { identity, demand, isDryRun, count: 0, lastMs: 0 };
    denial.count++;
    denial.lastMs = Date.now();
    this.#denials.set(key, denial);
  };

  /** Values for metrics. */
  figures(): Record<string, number> {
    return Object.fromEntries(this.#counts);
  }

  /** The newest denials first. */
  newest(): Denial[] {
    return [...this.#denials.values()];
  }
}
