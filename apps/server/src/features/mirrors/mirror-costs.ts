import { setTimeout } from 'node:timers/promises';

import { getEnvironment } from '@env-cli/environments';
import { type ReadTables, resolvedBytesMax } from '@env-cli/keyspace';
import { type MirrorRow, readDeliveries, readMirrors } from '@env-cli/mirroring';
import type { OutboxWorker } from '@env-cli/outbox';
import {
  costOf,
  type EnvironmentSize,
  largeObjectsOf,
  measuredMsMin,
  priceList,
  pricedTargetOf,
} from '@env-cli/provider-registry';

import type { Member } from '../../member/member.ts';

/** Maximum age of the numbers of objects in milliseconds: 5 minutes. The price of a month changes slowly. */
const countAgeMsMax = 300_000;
/** Number of environments that one read counts, so that other reads can run in between. */
const environmentsPerRead = 200;
/** Pause after a read, as a multiple of its duration. The count uses at most a tenth of the thread. */
const pauseFactor = 9;
const readTimeoutMs = 5_000;

/** The delivered content of a mirror. */
interface DeliveredContent {
  readonly mirror: MirrorRow;
  readonly objects: number;
  readonly largeObjects: number;
}

/**
 * The monthly cost of each mirror that this member delivers. It counts the objects in the replicated state and makes no call to a store, so
 * that a request for metrics costs nothing.
 */
export class MirrorCosts {
  readonly #member: Member;
  readonly #usage: OutboxWorker['usage'];
  #contents: readonly DeliveredContent[] = [];
  #countedMs = Number.NEGATIVE_INFINITY;
  /** The mirrors that the last count left out, because this member did not deliver them. */
  #closed: readonly number[] = [];
  #isCounting = false;

  constructor(member: Member, usage: OutboxWorker['usage']) {
    this.#member = member;
    this.#usage = usage;
  }

  /** The metrics from the last count. A mirror is missing if a price is not known, or if its calls were counted for less than an hour. */
  figures(): Readonly<Record<string, number>> {
    const figures: Record<string, number> = {};
    for (const content of this.#counted()) {
      const { namespace, definition } = content.mirror;
      const usd = this.#usdOf(content);
      const labels = `mirror="${namespace}/${definition.name}",provider="${definition.provider}"`;
      if (usd !== null) figures[`mirror_monthly_cost_usd{${labels}}`] = usd;
    }
    return figures;
  }

  /** The cost of one mirror from the last count. Null if {@link figures} lacks it. */
  monthlyUsd(id: number): number | null {
    const content = this.#counted().find(({ mirror }) => mirror.id === id);
    // The mirror is newer than the count.
    if (content === undefined && this.#usage(id) !== null) void this.count();
    return content === undefined ? null : this.#usdOf(content);
  }

  /** Returns the last count, and starts a new one if it is outdated. */
  #counted(): readonly DeliveredContent[] {
    // A new leader opens its mirrors a little later. A mirror that cannot be opened must not cause a count for each request.
    const hasOpened = this.#closed.some((mirror) => this.#usage(mirror) !== null);
    if (hasOpened || performance.now() - this.#countedMs > countAgeMsMax) void this.count();
    return this.#contents;
  }

  #usdOf({ mirror: { id, definition }, objects, largeObjects }: DeliveredContent): number | null {
    const usage = this.#usage(id);
    if (usage === null) return null;
    const calls = usage.measuredMs < measuredMsMin ? null : { count: usage.calls, measuredMs: usage.measuredMs };
    const target = pricedTargetOf(definition);
    return costOf({ mirror: { name: definition.name, target }, objects, largeObjects, calls }, priceList).usd;
  }

  /** Counts the objects of all mirrors. Never rejects. After an error, the next request for metrics starts again. */
  async count(): Promise<void> {
    if (this.#isCounting) return;
    this.#isCounting = true;
    try {
      const mirrors = await this.#read((tables) => readMirrors(tables, null));
      const contents: DeliveredContent[] = [];
      const closed: number[] = [];
      for (const mirror of mirrors) {
        if (this.#usage(mirror.id) === null) closed.push(mirror.id);
        else contents.push(await this.#contentOf(mirror));
      }
      this.#contents = contents;
      this.#closed = closed;
      this.#countedMs = performance.now();
    } catch {
      // The member is stopping, or has no state yet.
    } finally {
      this.#isCounting = false;
    }
  }

  async #contentOf(mirror: MirrorRow): Promise<DeliveredContent> {
    const target = pricedTargetOf(mirror.definition);
    let objects = 0;
    let largeObjects = 0;
    const empty = { mirror: { name: mirror.definition.name, target }, objects, largeObjects, calls: null };
    // Your own servers have no price, whatever they contain.
    if (costOf(empty, priceList).lines.length === 0) return { mirror, objects, largeObjects };
    let after: string | null = '';
    while (after !== null) {
      const from: string = after;
      const startMs = performance.now();
      const page = await this.#read((tables) => pageOf(tables, mirror, from));
      const pauseMs = pauseFactor * (performance.now() - startMs);
      for (const size of page.sizes) {
        objects += target.layout === 'blob' ? 1 : size.variables.length;
        largeObjects += largeObjectsOf(target, size);
      }
      ({ after } = page);
      if (after !== null) await setTimeout(pauseMs, undefined, { ref: false });
    }
    return { mirror, objects, largeObjects };
  }

  #read<T>(work: (tables: ReadTables) => T): Promise<T> {
    const deadline = performance.now() + readTimeoutMs;
    return this.#member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline }, work);
  }
}

/** The sizes of delivered environments, and the last name on the page; null if it is the last page. */
function pageOf(
  tables: ReadTables,
  { id, namespace }: MirrorRow,
  after: string,
): { readonly sizes: readonly EnvironmentSize[]; readonly after: string | null } {
  const rows = readDeliveries(tables, id, after, environmentsPerRead);
  const sizes = rows.flatMap(({ environment, delivered }) => {
    const found = delivered === null ? null : getEnvironment(tables, { namespace, name: environment, revision: null });
    if (found?.kind !== 'found') return [];
    const variables: { nameBytes: number; valueBytes: number }[] = [];
    const cursor = found.environment.variables();
    while (cursor.next())
      variables.push({
        nameBytes: cursor.name.length,
        valueBytes: cursor.isTemplate ? resolvedBytesMax(cursor.variable()) : cursor.plainLengthBytes,
      });
    return [{ variables }];
  });
  return { sizes, after: rows.length < environmentsPerRead ? null : rows.at(-1)!.environment };
}
