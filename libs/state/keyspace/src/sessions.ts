import { ByteWriter, equalBytes } from '@env-cli/support';

import { binaryString } from './binary-string.ts';
import type { HashedTables } from './hashed-tables.ts';
import { type Fingerprint, SessionResults, type SessionResult } from './session-results.ts';
import { keyAfter } from './row-keys.ts';
import type { StateProgress } from './state-progress.ts';
import { SessionCounts, sessionIdsEnd } from './session-counts.ts';
import { decodeSession, encodeSession, type Session } from './session-row.ts';
import type { ReadTables } from './tables.ts';

/** Limits for sessions. They are part of the replicated state. */
export interface SessionLimits {
  /** Maximum number of open sessions. */
  readonly sessionsMax: number;
  /** Maximum number of recorded results per session. */
  readonly sessionResultsMax: number;
  /** Cluster time in milliseconds after which an unused session expires. */
  readonly sessionTtlMs: number;
}

/** The properties of a session that never change. */
export interface SessionOpening {
  /** Maximum number of open sessions of the principal; null if its sessions are not counted. */
  readonly principalSessionsMax: number | null;
  /** The kind of the fingerprints to record (`Fingerprint.kind`); 0: none. */
  readonly fingerprintKind: number;
  /** Undefined outside of a federation. */
  readonly federationVersion?: number | undefined;
}

/** A decoded session, and the value of its row. */
interface LoadedSession {
  readonly key: Uint8Array;
  readonly session: Session;
  stored: Uint8Array;
}

/** Decoded sessions that are kept between transactions. */
export type SessionCache = Map<string, LoadedSession>;

/** Maximum number of decoded sessions that are kept between transactions. */
const cachedSessionsMax = 1024;

/** Number of session keys that are remembered within a transaction. A few clients make most of the writes. */
const recentKeysMax = 4;

/** How to treat a command according to its sequence number. Execute it only for `fresh`, and then record its result. */
export type SessionVerdict =
  | { readonly kind: 'fresh'; readonly record: (result: SessionResult) => void }
  | { readonly kind: 'replay'; readonly result: SessionResult }
  /** The sequence number was used for another command. */
  | { readonly kind: 'reused' }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'forgotten'; readonly firstIncomplete: number }
  | { readonly kind: 'full' };

/** True if the state contains a session, expired or not. */
export function isSessionOpen(tables: ReadTables, id: Uint8Array): boolean {
  return tables.get('sessions', id) !== undefined;
}

/** A session, expired or not. */
export function readSession(tables: ReadTables, id: Uint8Array): Session | null {
  const stored = tables.get('sessions', id);
  return stored === undefined ? null : decodeSession(stored);
}

/** Cluster time between two searches for expired sessions. */
const sweepIntervalMs = 100;

const writer = new ByteWriter(16 * 1024);

/**
 * The sessions during a transaction.
 *
 * A session's row is written immediately when it is opened or closed, so that the search for expired sessions sees the same rows
 * on every member. All uses of a session are written together at the end of the transaction.
 */
export class Sessions {
  readonly #tables: HashedTables;
  readonly #progress: StateProgress;
  readonly #cache: SessionCache;
  readonly #used = new Set<string>();
  readonly #counts: SessionCounts;
  readonly #recentKeys: { readonly id: Uint8Array; readonly key: string }[] = [];

  constructor(tables: HashedTables, progress: StateProgress, cache: SessionCache) {
    this.#tables = tables;
    this.#progress = progress;
    this.#cache = cache;
    this.#counts = new SessionCounts(tables);
  }

  /** Opens a session. Returns `open` if this principal has already opened it, or the reason for a refusal. */
  open(
    id: Uint8Array,
    principal: string,
    limits: SessionLimits,
    { principalSessionsMax, fingerprintKind, federationVersion }: SessionOpening,
  ): 'opened' | 'open' | 'taken' | 'too-many' | 'too-many-of-principal' {
    const key = this.#keyOf(id);
    const loaded = this.#load(key, id, limits);
    if (loaded !== null) {
      if (loaded.session.principal !== principal) return 'taken';
      this.#touch(key, loaded);
      return 'open';
    }
    if (this.#progress.sessionCount >= limits.sessionsMax) return 'too-many';
    const counted = principalSessionsMax !== null;
    if (counted && this.#counts.of(principal) >= principalSessionsMax) return 'too-many-of-principal';
    if (counted) this.#counts.add(principal);
    const { clusterTimeMs, peopleTimeMs } = this.#progress;
    const session = {
      principal,
      counted,
      fingerprintKind,
      opened: federationVersion === undefined ? undefined : { federationVersion, clusterTimeMs, peopleTimeMs },
      lastUsedMs: clusterTimeMs,
      firstIncomplete: 1,
      results: new SessionResults(),
    };
    const stored = encodeSession(writer, session);
    const own = id.slice();
    this.#tables.put('sessions', own, stored, undefined);
    this.#cache.set(key, { key: own, session, stored });
    this.#progress.sessionCount++;
    return 'opened';
  }

  /** Extends the lifetime of a session. Returns false if this principal has no such session. */
  keepAlive(id: Uint8Array, principal: string, limits: SessionLimits): boolean {
    const key = this.#keyOf(id);
    const loaded = this.#load(key, id, limits);
    if (loaded === null || loaded.session.principal !== principal) return false;
    this.#touch(key, loaded);
    return true;
  }

  /** Ends a session. Returns false if this principal has no such session. */
  close(id: Uint8Array, principal: string, limits: SessionLimits): boolean {
    const key = this.#keyOf(id);
    const loaded = this.#load(key, id, limits);
    if (loaded === null || loaded.session.principal !== principal) return false;
    this.#end(key, loaded);
    return true;
  }

  /** The version of the federation at the opening of a session that this transaction has used. 0 outside of a federation. */
  federationVersionOf(id: Uint8Array): number {
    return this.#cache.get(this.#keyOf(id))?.session.opened?.federationVersion ?? 0;
  }

  /** Decides how to treat a command. */
  use(
    place: { readonly session: Uint8Array; readonly sequence: number; readonly firstIncomplete: number },
    principal: string,
    limits: SessionLimits,
    fingerprint: Fingerprint,
  ): SessionVerdict {
    const key = this.#keyOf(place.session);
    const loaded = this.#load(key, place.session, limits);
    if (loaded === null || loaded.session.principal !== principal) return { kind: 'unknown' };
    this.#touch(key, loaded);
    const { session } = loaded;
    const { results } = session;
    const recorded = results.get(place.sequence);
    const fingerprintValue = fingerprint.kind === session.fingerprintKind ? fingerprint.value : 0;
    const recordedFingerprint = recorded === null ? 0 : results.fingerprintOf(place.sequence);
    // Check this before results are dropped: a refused command must not change the session.
    if (fingerprintValue !== 0 && recordedFingerprint !== 0 && fingerprintValue !== recordedFingerprint)
      return { kind: 'reused' };
    if (place.firstIncomplete > session.firstIncomplete) {
      session.firstIncomplete = place.firstIncomplete;
      results.dropBelow(place.firstIncomplete);
    }
    if (place.sequence < session.firstIncomplete) return { kind: 'forgotten', firstIncomplete: session.firstIncomplete };
    if (recorded !== null) return { kind: 'replay', result: recorded };
    if (results.size >= limits.sessionResultsMax) return { kind: 'full' };
    return { kind: 'fresh', record: (result) => results.add(place.sequence, result, fingerprintValue) };
  }

  /**
   * Searches a few sessions, if that is due, and ends expired ones. Returns the number of rows that were read and removed, at
   * most `rowsMax`.
   */
  sweep(rowsMax: number, limits: SessionLimits): number {
    const progress = this.#progress;
    if (progress.sessionCount === 0 || progress.clusterTimeMs < progress.sessionSweepDueMs) return 0;
    progress.sessionSweepDueMs = progress.clusterTimeMs + sweepIntervalMs;
    const sessionsMax = Math.floor(rowsMax / 2);
    const found = this.#tables.range('sessions', {
      from: keyAfter(progress.sessionSweepAfter),
      to: sessionIdsEnd,
      limit: sessionsMax,
    });
    let work = found.length;
    for (const { key, value } of found) {
      const text = binaryString(key);
      // A cached session is newer than its row.
      const loaded = this.#cache.get(text) ?? { key, session: decodeSession(value), stored: value };
      if (!this.#isExpired(loaded.session, limits)) continue;
      this.#end(text, loaded);
      work++;
    }
    progress.sessionSweepAfter = found.length < sessionsMax ? new Uint8Array(0) : found.at(-1)!.key;
    return work;
  }

  /** Writes the used sessions. */
  flush(): void {
    for (const key of [...this.#used].toSorted()) {
      const loaded = this.#cache.get(key)!;
      const value = encodeSession(writer, loaded.session);
      this.#tables.put('sessions', loaded.key, value, loaded.stored);
      loaded.stored = value;
    }
    this.#used.clear();
    this.#counts.flush();
    if (this.#cache.size > cachedSessionsMax) this.#cache.clear();
  }

  /** The cache key of a session. Remembers the keys of recently used sessions. */
  #keyOf(id: Uint8Array): string {
    for (const recent of this.#recentKeys) if (equalBytes(recent.id, id)) return recent.key;
    const key = binaryString(id);
    if (this.#recentKeys.length >= recentKeysMax) this.#recentKeys.shift();
    this.#recentKeys.push({ id: id.slice(), key });
    return key;
  }

  #load(key: string, id: Uint8Array, limits: SessionLimits): LoadedSession | null {
    let loaded = this.#cache.get(key) ?? null;
    if (loaded === null) {
      const stored = this.#tables.get('sessions', id);
      if (stored === undefined) return null;
      loaded = { key: id.slice(), session: decodeSession(stored), stored };
      this.#cache.set(key, loaded);
    }
    if (!this.#isExpired(loaded.session, limits)) return loaded;
    this.#end(key, loaded);
    return null;
  }

  #isExpired(session: Session, limits: SessionLimits): boolean {
    return this.#progress.clusterTimeMs - session.lastUsedMs > limits.sessionTtlMs;
  }

  #touch(key: string, loaded: LoadedSession): void {
    loaded.session.lastUsedMs = this.#progress.clusterTimeMs;
    this.#used.add(key);
  }

  #end(key: string, loaded: LoadedSession): void {
    this.#tables.remove('sessions', loaded.key, loaded.stored);
    this.#cache.delete(key);
    this.#used.delete(key);
    this.#progress.sessionCount--;
    if (loaded.session.counted) this.#counts.remove(loaded.session.principal);
  }
}
