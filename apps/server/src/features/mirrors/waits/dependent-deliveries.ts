import { linkLimits, linkLists, readDue, readLinkList } from '@env-cli/environments';
import type { ReadTables, Revision } from '@env-cli/keyspace';
import { type DeliveryFacts, deliveryVerdict, isSettled, type MirrorRow, mirrorVerdict, type Spares } from '@env-cli/mirroring';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';

/** Rows that one poll reads, besides those of the deliveries that it already waits for. */
const scanMax = 1_000;
/** A wait follows this many pending deliveries of a mirror at a time. */
const { dependentsMax: batchSize } = linkLimits;

/** How far the dependents were checked for one mirror. */
interface Scan {
  /** The lists that it has not finished. `after` is a position in the first one. */
  readonly lists: string[];
  after: string;
  lagging: string[];
}

/** Whether an environment or one of its dependents has a prefix. */
export function reachesPrefix(tables: ReadTables, namespace: string, name: string, prefix: string): boolean {
  return name.startsWith(prefix) || readLinkList(tables, linkLists.dependents(namespace, name) + prefix, '', 1).length > 0;
}

/** Follows the dependents of a write to the targets of mirrors. It reads each dependent only until it is delivered. */
export class DependentDeliveries {
  readonly #lists: readonly string[];
  readonly #writeRevision: number;
  readonly #scans = new Map<number, Scan>();
  /** A revision at which all dependents were resolved. */
  #resolvedRevision: Revision | null = null;
  #rowsLeft = scanMax;
  /** Whether dependents were unresolved in the last poll. */
  #mayRise = false;

  constructor(namespace: string, sources: readonly string[], writeRevision: number) {
    this.#lists = sources.map((source) => linkLists.dependents(namespace, source));
    this.#writeRevision = writeRevision;
  }

  get resolvedRevision(): number | null {
    return this.#resolvedRevision;
  }

  get isResolved(): boolean {
    return this.#resolvedRevision !== null;
  }

  /** Whether the last poll ended at its limit, so that the next one needs no newer state. */
  get canContinue(): boolean {
    return this.#rowsLeft <= 0;
  }

  beginPoll({ tables, progress }: Snapshot): void {
    this.#rowsLeft = scanMax;
    const isPending = (list: string): boolean => (readDue(tables, list)?.sinceRevision ?? Infinity) <= this.#writeRevision;
    if ((!this.isResolved || this.#mayRise) && !this.#lists.some(isPending)) this.#resolvedRevision = progress.revision;
    this.#mayRise = false;
  }

  /** The dependents that a mirror is known to lack. Null if it lacks none. */
  laggingAt(facts: DeliveryFacts, mirror: MirrorRow, spares: Spares): readonly string[] | null {
    const { tables } = facts;
    const revision = this.#resolvedRevision;
    // A new home resolves its dependents in later revisions.
    if (revision === null || facts.hasPendingDependents(mirror.namespace, mirror.definition.prefix, 0)) {
      this.#mayRise = true;

      return this.#lists.some((list) => readLinkList(tables, list + mirror.definition.prefix, '', 1).length > 0) ? [] : null;
    }
    if (this.#lists.length === 0 || isSettled(mirrorVerdict(facts, mirror, revision, 1))) return null;
    const scan = this.#scans.get(mirror.id) ?? {
      lists: this.#lists.map((list) => list + mirror.definition.prefix),
      after: '',
      lagging: [],
    };
    this.#scans.set(mirror.id, scan);
    const lags = (name: string): boolean => !isSettled(deliveryVerdict(facts, mirror, name, revision, spares));
    scan.lagging = scan.lagging.filter(lags);
    while (scan.lists.length > 0 && scan.lagging.length < batchSize && this.#rowsLeft > 0) {
      const names = readLinkList(tables, scan.lists[0]!, scan.after, batchSize);
      this.#rowsLeft -= 1 + names.length;
      scan.lagging.push(...names.filter(lags));
      scan.after = names[batchSize - 1] ?? '';
      if (scan.after === '') scan.lists.shift();
    }
    return scan.lists.length + scan.lagging.length === 0 ? null : scan.lagging;
  }
}
