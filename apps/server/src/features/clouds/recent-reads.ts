import type { MirrorDefinition } from '@env-cli/mirroring';

import type { MemberView } from '../../member/member.ts';

/** Results that are older are not kept, in milliseconds: 5 minutes. */
export const resultAgeMsMax = 300_000;
/** Maximum number of results, environments and variables together. They need about 20 MB. */
const itemsMax = 100_000;

/** The result of a read. It must not contain values. */
export interface ReadResult {
  /** Number of environments or variables in the result. */
  readonly itemCount: number;
}

interface KeptResult {
  readonly result: ReadResult;
  /** The start of the read. */
  readonly readMs: number;
}

/** Identifies what a read has read: the term of the leader, the place in the store, and the part of it. */
export interface ReadKey {
  readonly term: number;
  readonly place: string;
  readonly part: string;
}

/**
 * The key for a read of a part of a place. Null if this member is not the leader: it then does not learn of all changes, and must not keep
 * results.
 */
export function readKeyOf(
  { role, term }: Pick<MemberView, 'role' | 'term'>,
  { provider, targetKey, layout, options, labels, adoption }: MirrorDefinition,
  part: readonly (string | number)[],
): ReadKey | null {
  if (role !== 'leader') return null;
  return { term, place: JSON.stringify([provider, targetKey, layout, options, labels, adoption]), part: JSON.stringify(part) };
}

/**
 * Keeps the results of reads of cloud stores for a few minutes, so that requests that accept an older result cause no call to the store.
 *
 * The results belong to the term of the leader, because another leader does not report its changes to this member.
 */
export class RecentReads {
  readonly #nowMs: () => number;
  /** In the order in which the reads ended. */
  readonly #kept = new Map<string, KeptResult>();
  /** Number of results with their items. */
  #itemCount = 0;
  /** Number of calls of `clear`. */
  #clearCount = 0;

  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  /** Returns a result that is at most `ageMsMax` old, or reads again. Without a key, it always reads, and keeps nothing. */
  async read<T extends ReadResult>(
    key: ReadKey | null,
    ageMsMax: number,
    read: () => Promise<T>,
  ): Promise<{ readonly result: T; readonly ageMs: number }> {
    const readMs = this.#nowMs();
    const name = JSON.stringify([key?.term, key?.place, key?.part]);
    const kept = key === null || ageMsMax === 0 ? undefined : this.#kept.get(name);
    const ageMs = kept === undefined ? Number.POSITIVE_INFINITY : readMs - kept.readMs;
    // The key also names the kind of the result.
    if (ageMs <= Math.min(ageMsMax, resultAgeMsMax)) return { result: kept!.result as T, ageMs };
    const clearCount = this.#clearCount;
    const result = await read();
    // A change during the read can be missing in the result.
    if (key !== null && clearCount === this.#clearCount) this.#keep(name, { result, readMs });
    return { result, ageMs: 0 };
  }

  /** Removes all results. Places can overlap in ways that only the store knows, so a change of one can make all others outdated. */
  clear(): void {
    this.#clearCount++;
    this.#kept.clear();
    this.#itemCount = 0;
  }

  #keep(name: string, kept: KeptResult): void {
    const earlier = this.#kept.get(name);
    if ((earlier !== undefined && earlier.readMs > kept.readMs) || itemCountOf(kept) > itemsMax) return;
    this.#remove(name);
    this.#kept.set(name, kept);
    this.#itemCount += itemCountOf(kept);
    const oldestMs = this.#nowMs() - resultAgeMsMax;
    for (const [other, { readMs }] of this.#kept) {
      if (readMs >= oldestMs && this.#itemCount <= itemsMax) break;
      this.#remove(other);
    }
  }

  #remove(name: string): void {
    const kept = this.#kept.get(name);
    if (kept === undefined) return;
    this.#itemCount -= itemCountOf(kept);
    this.#kept.delete(name);
  }
}

/** An empty result needs memory too. */
function itemCountOf({ result }: KeptResult): number {
  return result.itemCount + 1;
}
