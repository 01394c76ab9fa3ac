import { type Bounds, isExpired } from '../calls/bounds.ts';
import type { Calls } from '../calls/calls.ts';
import { Listing } from '../calls/listing.ts';
import type { CallOptions } from '../calls/options.ts';
import { untilResolved, type Use, type UsesPage, usesPages } from '../environments/uses.ts';
import { type Instance, listInstances } from './instances.ts';

/** A subscribed instance that lacks a write. */
export interface InstanceBehind extends Instance {
  readonly environment: string;
  /** `waiting`: it is still subscribed. `disconnected`: it left before it got the write. `frozen`: its environment lacks the write. */
  readonly state: 'waiting' | 'disconnected' | 'frozen';
}

/** The result of `awaitSent`. All known programs have the write if `count` is above 0, and both lists are empty. */
export interface Sent {
  /** The number of subscribed instances that have been sent the write, or whose environment it did not change. */
  readonly count: number;
  readonly behind: readonly InstanceBehind[];
  /** Why instances can be missing, in English. */
  readonly incomplete: readonly string[];
  /** Present if other regions can have the environments. The wait has not asked them. */
  readonly otherRegions?: readonly string[];
}

const waitMsDefault = 60_000;
const pollMs = { first: 20, max: 500 } as const;
/** Each environment costs a call to each member for each poll. */
const environmentsMax = 256;
const parallelCallsMax = 8;
const pageSize = 1_000;

/** One environment of a wait. */
interface Awaited {
  readonly name: string;
  isFrozen: boolean;
  /** The revision that its instances need. Null until the first list after the write. */
  needed: number | null;
  /** By host and principal. An instance that leaves stays here, so that a program which the write has crashed is no success. */
  readonly behind: Map<string, InstanceBehind>;
  readonly reached: Set<string>;
  incomplete: readonly string[];
}

/**
 * Waits until the subscribed instances of some environments and of their dependents have been sent a write. Its methods never reject.
 *
 * @internal
 */
export class SentWait {
  readonly #calls: Calls;
  readonly #sources: ReadonlySet<string>;
  readonly #options: CallOptions;
  readonly #otherRegions = new Set<string>();
  readonly #awaited = new Map<string, Awaited>();

  constructor(calls: Calls, sources: readonly string[], options: CallOptions) {
    this.#calls = calls;
    this.#sources = new Set(sources);
    this.#options = { namespace: calls.namespace(options), ...(options.signal && { signal: options.signal }) };
  }

  /** Lists the instances before the write. The lists after it decide whether the result is complete. */
  async prepare(): Promise<void> {
    const bounds = this.#calls.bounds(this.#options);
    await this.#findDependents(bounds);
    await inTurns([...this.#awaited.values()], (awaited) => this.#poll(awaited, bounds, null));
  }

  /** `written` is the revision of the write in this region, or 0 if it is unknown. */
  async finish(written: number, timeoutMs = waitMsDefault): Promise<Sent> {
    const bounds = this.#calls.bounds(this.#options, timeoutMs);
    const unresolved = await untilResolved(this.#calls, [...this.#sources].slice(0, environmentsMax), this.#options, bounds).then(
      () => [],
      (error: Error) => [`the dependents may not be resolved: ${error.message}`],
    );
    const unlisted = await this.#findDependents(bounds);
    const all = [...this.#awaited.values()];
    for (let open = all, delayMs: number = pollMs.first; ; delayMs = Math.min(2 * delayMs, pollMs.max)) {
      await inTurns(open, (awaited) => this.#poll(awaited, bounds, written));
      open = open.filter(({ behind, isFrozen }) => behind.size > 0 && !isFrozen);
      if (open.length === 0 || isExpired(bounds)) break;
      await new Promise((resolve) => setTimeout(resolve, delayMs));
    }
    return {
      count: all.reduce((sum, { reached }) => sum + reached.size, 0),
      behind: all.flatMap(({ behind }) => [...behind.values()]),
      incomplete: [
        ...new Set([...(unlisted.length > 0 ? unlisted : unresolved), ...all.flatMap(({ incomplete }) => incomplete)]),
      ],
      ...(this.#otherRegions.size > 0 && { otherRegions: [...this.#otherRegions].toSorted() }),
    };
  }

  /** Returns why dependents can be missing. */
  async #findDependents(bounds: Bounds): Promise<string[]> {
    const causes = [];
    const tooMany = [`a wait covers at most ${environmentsMax} environments`];
    for (const source of this.#sources) if (!this.#add(source, false)) return tooMany;
    for (const source of this.#sources) {
      const options = { ...this.#options, consistency: 'strong', pageSize } as const;
      try {
        for await (const page of new Listing<Use, UsesPage>(() => usesPages(this.#calls, source, options, bounds)).pages()) {
          if (page.hidden > 0) causes.push(`your rights hide dependents of ${source}`);
          for (const { environment, state } of page.items) if (!this.#add(environment, state === 'frozen')) return tooMany;
        }
      } catch (error) {
        causes.push(`cannot list the dependents of ${source}: ${(error as Error).message}`);
      }
    }
    return causes;
  }

  #add(name: string, isFrozen: boolean): boolean {
    const known = this.#awaited.get(name);
    if (known !== undefined) known.isFrozen = isFrozen;
    else if (this.#awaited.size >= environmentsMax) return false;
    else this.#awaited.set(name, { name, isFrozen, needed: null, behind: new Map(), reached: new Set(), incomplete: [] });
    return true;
  }

  /** `written` is null before the write. */
  async #poll(awaited: Awaited, bounds: Bounds, written: number | null): Promise<void> {
    const { name: environment, behind, reached, isFrozen } = awaited;
    try {
      const list = await listInstances(this.#calls, environment, { ...this.#options, consistency: 'strong' }, bounds);
      if (written !== null) awaited.needed ??= list.revision || written || list.header.revision;
      const needed = isFrozen ? Infinity : (awaited.needed ?? Infinity);
      awaited.incomplete = list.incomplete;
      for (const region of list.otherRegions ?? []) this.#otherRegions.add(region);
      for (const [key, instance] of behind) behind.set(key, { ...instance, state: 'disconnected' });
      for (const instance of list.instances) {
        const key = `${instance.host} ${instance.principal}`;
        if (!instance.subscribed && !behind.has(key)) continue;
        if (instance.revision >= needed) {
          behind.delete(key);
          reached.add(key);
        } else {
          const state = isFrozen ? 'frozen' : instance.subscribed ? 'waiting' : 'disconnected';
          behind.set(key, { ...instance, environment, state });
          reached.delete(key);
        }
      }
    } catch (error) {
      // The end of the wait keeps the result of the last list.
      if (awaited.needed === null || !isExpired(bounds))
        awaited.incomplete = [`cannot list the instances of ${environment}: ${(error as Error).message}`];
    }
  }
}

async function inTurns<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += parallelCallsMax) await Promise.all(items.slice(at, at + parallelCallsMax).map(work));
}
