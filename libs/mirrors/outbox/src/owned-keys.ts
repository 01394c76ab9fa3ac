import type { Host } from './ports.ts';

/** Maximum number of environments whose keys are counted. Further ones only make the result lower. */
const environmentsMax = 100_000;

/** The time for which a list of the whole target stays valid, in milliseconds. */
const listAgeMsMax = 60_000;

/** Counts the keys of a mirror from its scans and deliveries, because a list of a large store can take minutes. */
export class OwnedKeys {
  readonly #host: Pick<Host, 'nowMs'>;
  readonly #countAtTarget: () => Promise<number>;
  readonly #byEnvironment = new Map<string, number>();
  #seenCount = 0;
  #listed = { count: 0, atMs: -Infinity };
  #listing: Promise<number> | null = null;

  constructor(host: Pick<Host, 'nowMs'>, countAtTarget: () => Promise<number>) {
    this.#host = host;
    this.#countAtTarget = countAtTarget;
  }

  /** The mirror has at least this many keys. */
  get countMin(): number {
    const { count, atMs } = this.#listed;
    return Math.max(this.#seenCount, this.#host.nowMs() - atMs < listAgeMsMax ? count : 0);
  }

  set(environment: string, count: number): void {
    const before = this.#byEnvironment.get(environment) ?? 0;
    if (before === 0 && this.#byEnvironment.size >= environmentsMax) return;
    this.#seenCount += count - before;
    if (count === 0) this.#byEnvironment.delete(environment);
    else this.#byEnvironment.set(environment, count);
  }

  deleted(environment: string, count: number): void {
    this.set(environment, Math.max(0, (this.#byEnvironment.get(environment) ?? 0) - count));
    this.#listed.count -= count;
  }

  /** Asks the target. Concurrent deliveries share one list. */
  async list(): Promise<number> {
    const count = await (this.#listing ??= this.#countAtTarget().finally(() => (this.#listing = null)));
    this.#listed = { count, atMs: this.#host.nowMs() };
    return count;
  }
}
