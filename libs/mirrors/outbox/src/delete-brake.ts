import { brakeReason, type DeletionCounts, brakeWindowMs, type DeliveryStatus } from '@env-cli/mirroring';

import type { DeleteBrakePort } from './attempt.ts';
import type { DeliveryContext, Job } from './job.ts';
import { OwnedKeys } from './owned-keys.ts';
import type { Host } from './ports.ts';
import type { ReadCalls } from './provider.ts';

/** The history combines all deletions within this period in one entry, in milliseconds. This keeps the history short. */
const entrySpanMs = 60_000;

/** Maximum age of the number of pending withdrawals, in milliseconds. */
const countAgeMaxMs = 5_000;

/** Maximum number of outbox pages that are read to count pending withdrawals. */
const countPagesMax = 20;

/**
 * Counts recent and pending deletions of one mirror for the delete brake. A mistake in a selector causes many small withdrawals,
 * each of which is harmless. The brake therefore adds pending withdrawals to the deletions that it checks.
 *
 * This is not ideal because a new leader starts with an empty history. The pending withdrawals are replicated, however.
 */
export class DeleteBrake {
  readonly #context: DeliveryContext;
  readonly #owned: OwnedKeys;
  readonly #host: Host;
  readonly #pageRows: number;
  #deleted: { readonly atMs: number; keys: number }[] = [];
  #withdrawals: { readonly countedAtMs: number; waiting: number } | null = null;
  /** Environments that were withdrawn but not reported. Their outbox rows still exist. */
  readonly #withdrawn = new Set<string>();
  /** The reason why withdrawals are stopped; null if they are not. */
  holding: DeliveryStatus | null = null;

  constructor(options: {
    readonly context: DeliveryContext;
    readonly calls: ReadCalls;
    readonly host: Host;
    readonly pageRows: number;
  }) {
    this.#context = options.context;
    this.#owned = new OwnedKeys(options.host, () => options.context.provider.countOwned(options.calls));
    this.#host = options.host;
    this.#pageRows = options.pageRows;
  }

  /** The brake for one delivery. */
  portFor(environment: string, job: Pick<Job, 'cause' | 'kind'>): DeleteBrakePort {
    return {
      counts: (deletes) => this.#counts(deletes, job),
      owns: (keys) => this.#owned.set(environment, keys),
      deleted: (keys) => {
        if (keys === 0) return;
        this.#owned.deleted(environment, keys);
        const now = this.#host.nowMs();
        const last = this.#deleted.at(-1);
        if (last !== undefined && now - last.atMs < entrySpanMs) last.keys += keys;
        else this.#deleted.push({ atMs: now, keys });
        if (job.kind !== 'withdraw') return;
        this.#withdrawn.add(environment);
        if (this.#withdrawals !== null) this.#withdrawals.waiting = Math.max(0, this.#withdrawals.waiting - 1);
      },
    };
  }

  /** The delivery of an environment ended. Its outbox row was removed, or a new attempt will read it. */
  settled(environment: string): void {
    this.#withdrawn.delete(environment);
  }

  async #counts(deletes: number, job: Pick<Job, 'cause' | 'kind'>): Promise<DeletionCounts> {
    const { mirror } = this.#context;
    // An operator who deletes a mirror allows its deletions.
    const shareMaxPercent = mirror.deleting ? 100 : mirror.definition.deleteShareMaxPercent;
    // The brake is disabled, so nothing needs to be counted.
    if (shareMaxPercent >= 100) return { ownedKeys: 0, pendingKeys: 0, recentlyDeletedKeys: 0, shareMaxPercent };
    const known = await this.#countsWith(() => this.#owned.countMin, deletes, job);
    if (brakeReason(deletes, known) === null) return known;
    // The brake stops nothing because of a count that can be too low.
    const listed = await this.#owned.list();
    return await this.#countsWith(() => listed, deletes, job);
  }

  async #countsWith(ownedKeys: () => number, deletes: number, job: Pick<Job, 'cause' | 'kind'>): Promise<DeletionCounts> {
    const shareMaxPercent = this.#context.mirror.definition.deleteShareMaxPercent;
    const withdrawals = await this.#waitingWithdrawals();
    const others = job.cause === 'due' && job.kind === 'withdraw' ? Math.max(0, withdrawals - 1) : withdrawals;
    // The number of keys of other environments is unknown before they are read. The estimate is that they have as many keys as
    // this one, which is exact for the layout `blob`.
    return {
      ownedKeys: ownedKeys(),
      pendingKeys: others * deletes,
      recentlyDeletedKeys: this.#recentlyDeleted(),
      shareMaxPercent,
    };
  }

  #recentlyDeleted(): number {
    const now = this.#host.nowMs();
    this.#deleted = this.#deleted.filter(({ atMs }) => now - atMs < brakeWindowMs);
    return this.#deleted.reduce((sum, { keys }) => sum + keys, 0);
  }

  async #waitingWithdrawals(): Promise<number> {
    const now = this.#host.nowMs();
    if (this.#withdrawals === null || now - this.#withdrawals.countedAtMs > countAgeMaxMs) {
      this.#withdrawals = { countedAtMs: now, waiting: await this.#count() };
    }
    return this.#withdrawals.waiting;
  }

  async #count(): Promise<number> {
    const { source, mirror } = this.#context;
    let count = 0;
    let after: string | null = null;
    for (let pages = 0; pages < countPagesMax; pages++) {
      const page = await source.due(mirror.id, after, this.#pageRows);
      count += page.filter((row) => row.kind === 'withdraw' && !this.#withdrawn.has(row.environment)).length;
      if (page.length < this.#pageRows) break;
      after = page.at(-1)!.environment;
    }
    return count;
  }
}
