import { randomBytes } from 'node:crypto';

import type { MemberId } from '@env-cli/raft';
import { removeSpool, SpoolReader } from '@env-cli/store-lmdb';
import { assert } from '@env-cli/support';

import type { ApplyToConsensus, SnapshotRequest } from '../threads/thread-messages.ts';

export interface SpoolCacheOptions {
  readonly request: (request: SnapshotRequest) => void;
  /** A lower bound of the applied index. It never decreases. */
  readonly appliedIndex: () => number;
  /**
   * Time in milliseconds for which an incompletely sent copy is kept, so that the receiver can resume it. Defaults to 60,000.
   * This is half the time after which the receiver deletes its part (`incompleteSilenceMsMax`).
   */
  readonly retentionMs?: number;
}

const retentionMsDefault = 60_000;

/** A copy of the state in a file. */
interface Copy {
  /** 16 random bytes that identify the file. */
  readonly id: Uint8Array;
  readonly file: SpoolReader;
  /** The applied index of the copied state. */
  readonly index: number;
  readonly term: number;
}

/** A copy that one member reads. */
export interface Spool extends Copy {
  /** Ends the use of the copy. Must be called once. `isComplete`: the member has read the whole file. */
  release(isComplete: boolean): void;
}

/** A cached copy. It is kept while it has readers, or members that may resume it. */
interface CachedSpool extends Copy {
  readonly path: string;
  readers: number;
  /** Members that may resume the copy, each until its timer expires. */
  readonly parts: Map<MemberId, NodeJS.Timeout>;
}

/** A request for a copy that the apply thread is writing. */
interface SpoolWaiter {
  readonly by: MemberId;
  readonly indexMin: number;
  readonly resolve: (spool: Spool) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Copies of the state for other members. Members that need a copy at the same time share a file, and a member can resume its file
 * after an interruption.
 *
 * Unused files are deleted, because each may be as large as the state. A member uses one copy at a time, so there are never more
 * copies than other members.
 */
export class SpoolCache {
  readonly #options: SpoolCacheOptions;
  /** A lower bound of the applied index when the running copy was requested; null if no copy is running. */
  #requestedAtIndex: number | null = null;
  #waiting: SpoolWaiter[] = [];
  /** Oldest first. */
  readonly #cached = new Set<CachedSpool>();
  #closed = false;

  constructor(options: SpoolCacheOptions) {
    this.#options = options;
  }

  /**
   * Returns a copy with an applied index of at least `indexMin`. It prefers the copy that the member can resume, then the newest
   * one, then a new one.
   *
   * Rejects if no copy can be made, and immediately if the state has not applied `indexMin`.
   */
  async acquire(by: MemberId, indexMin: number): Promise<Spool> {
    if (this.#closed) throw new Error('this member is stopping');
    const appliedIndex = this.#options.appliedIndex();
    if (appliedIndex < indexMin)
      throw new Error(`the local state has applied index ${appliedIndex}, but at least ${indexMin} is needed`);
    const sufficient = [...this.#cached].filter(({ index }) => index >= indexMin);
    const usable = sufficient.find(({ parts }) => parts.has(by)) ?? sufficient.at(-1);
    if (usable !== undefined) return this.#lend(usable, by);
    const { promise, resolve, reject } = Promise.withResolvers<Spool>();
    this.#waiting.push({ by, indexMin, resolve, reject });
    if (this.#requestedAtIndex === null) this.#requestCopy();
    return promise;
  }

  /** Called when the apply thread has finished or failed to write a copy. */
  async onSpooled(message: Extract<ApplyToConsensus, { readonly kind: 'spooled' | 'spool-failed' }>): Promise<void> {
    if (message.kind === 'spool-failed')
      return this.#rejectWaiting(new Error(`the state could not be copied: ${message.problem}`));
    const { path, index, term } = message;
    let file: SpoolReader;
    try {
      file = await SpoolReader.open(path);
    } catch (error) {
      removeSpool(path);
      return this.#rejectWaiting(error as Error);
    }
    const cached: CachedSpool = { id: new Uint8Array(randomBytes(16)), file, index, term, path, readers: 0, parts: new Map() };
    if (this.#closed) return this.#remove(cached);
    assert(
      this.#requestedAtIndex !== null && index >= this.#requestedAtIndex,
      'a copy contains all entries that were applied before its request',
    );
    this.#requestedAtIndex = null;
    this.#cached.add(cached);
    // Assign all readers in this turn, so that the copy is not deleted before the last one has it.
    for (const { by, indexMin, resolve } of this.#waiting) if (index >= indexMin) resolve(this.#lend(cached, by));
    // The others need entries that were applied after the copy began.
    this.#waiting = this.#waiting.filter(({ indexMin }) => indexMin > index);
    this.#removeIfUnneeded(cached);
    if (this.#waiting.length > 0) this.#requestCopy();
    return undefined;
  }

  close(): void {
    this.#closed = true;
    this.#rejectWaiting(new Error('this member is stopping'));
    for (const cached of this.#cached) this.#remove(cached);
  }

  #lend(cached: CachedSpool, by: MemberId): Spool {
    cached.readers++;
    // The member either resumes this copy or does not need its part any more.
    for (const each of this.#cached) this.#forgetPart(each, by);
    const { id, file, index, term } = cached;
    return { id, file, index, term, release: (isComplete) => this.#release(cached, by, isComplete) };
  }

  #release(cached: CachedSpool, by: MemberId, isComplete: boolean): void {
    cached.readers--;
    if (this.#closed) return;
    if (isComplete) return this.#forgetPart(cached, by);
    clearTimeout(cached.parts.get(by));
    const timer = setTimeout(() => this.#forgetPart(cached, by), this.#options.retentionMs ?? retentionMsDefault);
    cached.parts.set(by, timer);
    return undefined;
  }

  #requestCopy(): void {
    this.#requestedAtIndex = this.#options.appliedIndex();
    this.#options.request({ kind: 'spool' });
  }

  #rejectWaiting(error: Error): void {
    this.#requestedAtIndex = null;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }

  /** Called when the member will not resume this copy. */
  #forgetPart(cached: CachedSpool, by: MemberId): void {
    clearTimeout(cached.parts.get(by));
    cached.parts.delete(by);
    this.#removeIfUnneeded(cached);
  }

  #removeIfUnneeded(cached: CachedSpool): void {
    if (cached.readers === 0 && cached.parts.size === 0) this.#remove(cached);
  }

  #remove(cached: CachedSpool): void {
    for (const timer of cached.parts.values()) clearTimeout(timer);
    this.#cached.delete(cached);
    void cached.file.close();
    removeSpool(cached.path);
  }
}
