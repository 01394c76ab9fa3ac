import { setTimeout } from 'node:timers/promises';

import type { ReadTables } from '@env-cli/keyspace';
import type { MirrorRow } from '@env-cli/mirroring';
import { DeliveryAborted, type OutboxWorker, StopSignal, TargetError } from '@env-cli/outbox';
import { hasFreeLists, hasPrices, type InventoryObject } from '@env-cli/provider-registry';

import type { Secrets } from '../../../calls/secrets/secrets.ts';
import { type DeliveredObject, deliveredPageOf } from './delivered-objects.ts';
import { mergedObjectsOf } from './merged-objects.ts';
import { SerialJob } from './serial-job.ts';
import { listStore, type StoreList } from './store-list.ts';

/** Pause after a read of the replicated state, as a multiple of its duration. A count uses at most a tenth of the thread. */
const pauseFactor = 9;
/** A count is repeated after this time at the latest, in milliseconds. */
const countAgeMsMax = 300_000;
/** Delay of the first list in milliseconds. The first deliveries of a new leader or mirror come first. */
const firstListMs = 20_000;
/** Minimum time between two lists after a change, in milliseconds, if the vendor charges for lists and if not. */
const listGapMsMin = { charged: 3_600_000, free: 60_000 } as const;
/** Time after which a failed list is repeated, in milliseconds. */
const listRetryMs = 300_000;
/** Time after which a store is listed although the mirror has changed nothing, in milliseconds. */
const listAgeMsMax = 86_400_000;

/** What an inventory reads. */
export interface InventorySources {
  readonly read: <T>(work: (tables: ReadTables) => T) => Promise<T>;
  readonly withTarget: OutboxWorker['withTarget'];
  readonly secrets: Secrets;
  /** Reports a fault of env-cli. */
  readonly onError: (error: unknown) => void;
}

/** The objects of one mirror. A count reads the replicated state and calls no store. A list adds what only the store knows. */
export class MirrorInventory {
  mirror: MirrorRow;
  /** Null before the first count. */
  objects: readonly InventoryObject[] | null = null;
  objectsByEnvironment: ReadonlyMap<string | null, readonly InventoryObject[]> = new Map();
  environmentCount = 0;
  list: StoreList | null = null;
  /** Why the last list or count has failed; null if it has not. It contains no value. */
  problem: string | null = null;
  readonly #sources: InventorySources;
  readonly #stopSignal = new StopSignal();
  readonly #createdMs = performance.now();
  readonly #counting = new SerialJob(() => this.#attempt(() => this.#count()));
  readonly #listing = new SerialJob(() => this.#attempt(() => this.#list()));
  readonly #earlierKeys = new Set<string>();
  /** The result of the last count; null before the first one. */
  #delivered: readonly DeliveredObject[] | null = null;
  #changeCount = 0;
  #countedState = '';
  #listedState = '';
  /** When the last list began that has taken no facts from an earlier one. */
  #completeListMs = Number.NEGATIVE_INFINITY;

  constructor(mirror: MirrorRow, sources: InventorySources) {
    this.mirror = mirror;
    this.#sources = sources;
  }

  /** A delivery or a repair may have changed the store. */
  changed(): void {
    this.#changeCount++;
  }

  /** Counts again if the mirror has changed. Resolves when the running count has ended. */
  countIfDue(): Promise<void> {
    const isDue = this.#countedState !== this.#state || this.#counting.idleMs > countAgeMsMax;
    return isDue && this.#counting.hasRested ? this.#counting.run() : this.#counting.running;
  }

  /** Lists the store if the last list is outdated. Returns null if it is not, or if a list is running. */
  listIfDue(): Promise<void> | null {
    const gapMs = listGapMsMin[hasFreeLists(this.mirror.definition.provider) ? 'free' : 'charged'];
    const ageMsMax = this.problem === null ? (this.#listedState === this.#state ? listAgeMsMax : gapMs) : listRetryMs;
    const isDue = this.#listing.idleMs > ageMsMax && performance.now() - this.#createdMs > firstListMs;
    return isDue && this.#listing.hasRested && !this.#stopSignal.stopped ? this.#listing.run() : null;
  }

  /** Counts and lists now. */
  async refresh(): Promise<void> {
    this.#completeListMs = Number.NEGATIVE_INFINITY;
    await Promise.all([this.#counting.run(), hasPrices(this.mirror.definition.provider) && this.#listing.run()]);
  }

  stop(): void {
    this.#stopSignal.stop();
  }

  /** The report of a delivery is applied after its event, and then changes the row. */
  get #state(): string {
    const { modifyRevision, pendingCount, failedCount, phases } = this.mirror;
    return [this.#changeCount, modifyRevision, pendingCount, failedCount, phases.length].join();
  }

  async #count(): Promise<void> {
    const { mirror } = this;
    const state = this.#state;
    const { read, withTarget } = this.#sources;
    const secrets = hasPrices(mirror.definition.provider) ? this.#sources.secrets : null;
    const delivered: DeliveredObject[] = [];
    let environmentCount = 0;
    await withTarget(mirror.definition, this.#stopSignal, async (provider) => {
      let after: string | null = '';
      while (after !== null && !this.#stopSignal.stopped) {
        const from: string = after;
        const startMs = performance.now();
        const page = await read((tables) => deliveredPageOf(tables, { mirror, provider, secrets }, from));
        for (const object of page.objects) delivered.push(object);
        environmentCount += page.environmentCount;
        ({ after } = page);
        if (after !== null) await setTimeout(pauseFactor * (performance.now() - startMs), undefined, { ref: false });
      }
    });
    if (this.#stopSignal.stopped) return;
    for (const { key } of delivered) if (this.list?.objects.has(key)) this.#earlierKeys.add(key);
    if (this.objects === null && this.#listing.idleMs === Infinity) this.problem = null;
    this.#delivered = delivered;
    this.#merge();
    this.environmentCount = environmentCount;
    this.#countedState = state;
  }

  async #list(): Promise<void> {
    const { namespace, definition } = this.mirror;
    this.#listedState = this.#state;
    const begunMs = performance.now();
    const earlier = begunMs - this.#completeListMs < listAgeMsMax ? this.list : null;
    this.list = await this.#sources.withTarget(definition, this.#stopSignal, (provider, calls) =>
      listStore(provider, calls, `${namespace}/${definition.name}`, earlier),
    );
    if (earlier === null) this.#completeListMs = begunMs;
    this.problem = null;
    // The list can contain objects that the mirror has deleted meanwhile.
    if (this.#listedState === this.#state) this.#earlierKeys.clear();
    // The cost now counts as listed, and the next count can be slow or fail.
    this.#merge();
    await this.#counting.run();
  }

  #merge(): void {
    if (this.#delivered === null) return;
    this.objects = mergedObjectsOf(this.mirror.definition, this.#delivered, this.list, this.#earlierKeys);
    this.objectsByEnvironment = Map.groupBy(this.objects, ({ environment }) => environment);
  }

  async #attempt(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (error instanceof TargetError) this.problem = error.message;
      else if (!(error instanceof DeliveryAborted)) this.#sources.onError(error);
    }
  }
}
