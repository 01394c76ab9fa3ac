import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { isStandby, type MirrorRow, readMirrors, scanIntervalMsOf } from '@env-cli/mirroring';
import type { AttemptEvent, OutboxWorker } from '@env-cli/outbox';
import {
  type CostInput,
  deliveryCallsOf,
  hasPrices,
  monthlyCallsOf,
  monthlyCostOf,
  pricedTargetOf,
  sharedStoreOf,
} from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';

import type { Secrets } from '../../../calls/secrets/secrets.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';
import { type InventorySources, MirrorInventory } from './mirror-inventory.ts';
import { RecentCalls } from './recent-calls.ts';

/** Time between two checks whether a count or a list is due, in milliseconds. */
const tickMs = 5_000;
const readTimeoutMs = 5_000;
/** Number of stores that the timer lists at once. Each list makes one call at a time, and deliveries wait behind them for the quota. */
const listsMax = 4;

export interface MirrorCostsOptions {
  readonly worker: Pick<OutboxWorker, 'usage' | 'withTarget'>;
  readonly secrets: Secrets;
  /** That of mirrors without their own. */
  readonly scanIntervalMs: number;
  /** Reports a fault of env-cli. The next count or list repeats the work. */
  readonly onError: (error: unknown) => void;
}

/** What is known about the cost of a mirror. */
export interface MirrorCostFacts {
  /** Null before the first count. */
  readonly input: CostInput | null;
  /** Why the store could not be listed; null if it could. */
  readonly problem: string | null;
  /** The age of the list of the store in milliseconds; null if there is none. */
  readonly ageMs: number | null;
}

/**
 * The inputs of the monthly costs of all mirrors, for the API and the metric. Only the timer and {@link refresh} call a store, so requests
 * for metrics and the console cost nothing.
 */
export class MirrorCosts {
  readonly #member: Member;
  readonly #options: MirrorCostsOptions;
  readonly #sources: InventorySources;
  readonly #federation = new FederationReader();
  readonly #inventories = new Map<number, MirrorInventory>();
  /** The charged calls of deliveries, by mirror. The first ones come before the mirror is tracked. */
  readonly #deliveryCalls = new Map<number, { readonly calls: RecentCalls; readonly changes: RecentCalls }>();
  readonly #timer = setInterval(() => void this.tick(), tickMs).unref();
  /** Mirrors that wait for the home to move to this region. */
  #standby: ReadonlySet<number> = new Set();
  /** That of the tracked mirrors. A count must not read an older state. */
  #appliedIndex = 0;
  #listCount = 0;

  constructor(member: Member, options: MirrorCostsOptions) {
    this.#member = member;
    this.#options = options;
    const { worker, secrets } = options;
    this.#sources = {
      read: (work) => this.#read(work),
      withTarget: (...request) => worker.withTarget(...request),
      secrets,
      onError: (error) => this.#report(error),
    };
  }

  attempted({ mirror, environment, steps, calls }: Pick<AttemptEvent, 'mirror' | 'environment' | 'steps' | 'calls'>): void {
    const inventory = this.#inventories.get(mirror.id);
    if (steps > 0) inventory?.changed();
    if (calls === undefined || !hasPrices(mirror.definition.provider)) return;
    const objects = inventory?.objectsByEnvironment.get(environment) ?? [];
    const recent = this.#deliveryCalls.get(mirror.id) ?? { calls: new RecentCalls(), changes: new RecentCalls() };
    recent.changes.add(steps);
    recent.calls.add(deliveryCallsOf(pricedTargetOf(mirror.definition), { calls, steps, objects }));
    this.#deliveryCalls.set(mirror.id, recent);
  }

  /** Forgets everything, because another member can change the stores. */
  clear(): void {
    for (const inventory of this.#inventories.values()) inventory.stop();
    this.#inventories.clear();
    this.#deliveryCalls.clear();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.clear();
  }

  /** Starts the counts and lists that are due, if this member is the leader. Resolves after the counts, and never rejects. */
  async tick(): Promise<void> {
    if (this.#member.view().role !== 'leader') return this.clear();
    await this.#read((tables) => this.track(tables)).catch((error: unknown) => this.#report(error));
    const priced = [...this.#inventories.values()].filter(({ mirror }) => hasPrices(mirror.definition.provider));
    // The loops share the iterator.
    const waiting = priced.values();
    for (let count = this.#listCount; count < listsMax; count++) void this.#listAll(waiting);
    // Each count opens a provider, and can take a tenth of the thread.
    for (const inventory of priced) await inventory.countIfDue();
  }

  /** Takes the mirrors from a state. */
  track(tables: ReadTables): void {
    this.#appliedIndex = readProgress(tables).appliedIndex;
    const mirrors = readMirrors(tables, null).toSorted((a, b) => a.id - b.id);
    const federation = mirrors.length === 0 ? null : this.#federation.read(tables);
    this.#standby = new Set(mirrors.filter((mirror) => isStandby(mirror, federation)).map(({ id }) => id));
    const ids = new Set(mirrors.map(({ id }) => id));
    for (const [id, inventory] of this.#inventories) {
      if (ids.has(id)) continue;
      inventory.stop();
      this.#inventories.delete(id);
    }
    for (const id of this.#deliveryCalls.keys()) if (!ids.has(id)) this.#deliveryCalls.delete(id);
    for (const mirror of mirrors) {
      const inventory = this.#inventories.get(mirror.id) ?? new MirrorInventory(mirror, this.#sources);
      inventory.mirror = mirror;
      this.#inventories.set(mirror.id, inventory);
    }
  }

  /** Counts the objects of a tracked mirror, if it has changed. Never rejects. */
  async count(mirror: number): Promise<void> {
    await this.#inventories.get(mirror)?.countIfDue();
  }

  /** Lists the store of a tracked mirror now. Never rejects. */
  async refresh(mirror: number): Promise<void> {
    await this.#inventories.get(mirror)?.refresh();
  }

  factsOf(mirror: number): MirrorCostFacts {
    const inventory = this.#inventories.get(mirror);
    if (inventory === undefined) return { input: null, problem: null, ageMs: null };
    const { list, problem } = inventory;
    return { input: this.#inputOf(inventory), problem, ageMs: list && Math.max(0, Date.now() - list.begunMs) };
  }

  /** Null if a price is not known, and before the first count. */
  monthlyUsd(mirror: number): number | null {
    const inventory = this.#inventories.get(mirror);
    if (inventory === undefined) void this.tick();
    else if (!hasPrices(inventory.mirror.definition.provider)) return 0;
    const { input } = this.factsOf(mirror);
    return input && monthlyCostOf(input).usd;
  }

  /** The metrics. Only the leader has them. */
  figures(): Readonly<Record<string, number>> {
    if (this.#member.view().role !== 'leader') return {};
    const figures: Record<string, number> = {};
    for (const [id, { mirror }] of this.#inventories) {
      const { namespace, definition } = mirror;
      const usd = this.monthlyUsd(id);
      const labels = `mirror="${namespace}/${definition.name}",provider="${definition.provider}"`;
      if (usd !== null) figures[`mirror_monthly_cost_usd{${labels}}`] = usd;
    }
    return figures;
  }

  async #listAll(inventories: Iterable<MirrorInventory>): Promise<void> {
    this.#listCount++;
    for (const inventory of inventories) {
      const { id, definition } = inventory.mirror;
      const list = definition.paused || this.#options.worker.usage(id) === null ? null : inventory.listIfDue();
      if (list !== null) await list;
    }
    this.#listCount--;
  }

  #inputOf(inventory: MirrorInventory): CostInput | null {
    const input = this.#ownInputOf(inventory);
    const store = sharedStoreOf(inventory.mirror.definition);
    if (input === null || store === null) return input;
    const older = [...this.#inventories.values()].filter(
      ({ mirror }) =>
        mirror.id < inventory.mirror.id && !this.#standby.has(mirror.id) && sharedStoreOf(mirror.definition) === store,
    );
    // The region with the home has the price of the store.
    if (older.length === 0 && !this.#standby.has(inventory.mirror.id)) return input;
    const inputs = older.flatMap((each) => this.#ownInputOf(each) ?? []);
    return { ...input, callsOfOlderMirrors: inputs.reduce((sum, each) => sum + monthlyCallsOf(each), 0) };
  }

  #ownInputOf({ mirror, objects, environmentCount, list }: MirrorInventory): CostInput | null {
    if (objects === null) return null;
    const target = pricedTargetOf(mirror.definition);
    return {
      target,
      objects,
      environmentCount,
      scanIntervalMs: this.#scanIntervalMsOf(mirror),
      deliveryCalls: this.#deliveryCalls.get(mirror.id)?.calls.total ?? 0,
      deliveredChanges: this.#deliveryCalls.get(mirror.id)?.changes.total ?? 0,
      otherObjects: list?.otherObjects ?? 0,
    };
  }

  #scanIntervalMsOf({ id, definition }: MirrorRow): number | null {
    return definition.paused || this.#standby.has(id) ? null : scanIntervalMsOf(definition, this.#options.scanIntervalMs);
  }

  #read<T>(work: (tables: ReadTables) => T): Promise<T> {
    const deadline = performance.now() + readTimeoutMs;
    return this.#member.read({ freshness: { kind: 'any' }, appliedIndex: this.#appliedIndex, deadline, skipsStaged: true }, work);
  }

  #report(error: unknown): void {
    // The member is stopping, or has no state yet.
    if (!(error instanceof MemberUnavailable)) this.#options.onError(error);
  }
}
