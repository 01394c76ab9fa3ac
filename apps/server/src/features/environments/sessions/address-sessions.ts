import { isSessionOpen, type ReadTables } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';
import { LRUCache } from 'lru-cache';

import { Refused } from '../../../calls/errors/refusal.ts';

/**
 * Number of sessions of an address to check when another one is opened. It is more than one, so that ended sessions are removed
 * faster than new ones are added.
 */
const checkedSessionsMax = 16;

/** A session that is not in the state yet counts for this time, because its command can still be in the log. */
const openingTimeoutMs = 60_000;

interface OpenedSession {
  readonly id: Uint8Array;
  readonly openedMs: number;
}

/**
 * Counts the sessions that clients without a certificate opened through this member, by client address. The state cannot
 * distinguish these clients, because they share a principal.
 *
 * A session counts until it is no longer in the state.
 */
export class AddressSessions {
  readonly #nowMs: () => number;
  /** Sessions by address and id. Both maps are ordered by the time of the last check. */
  readonly #byAddress = new LRUCache<string, Map<string, OpenedSession>>({
    maxSize: Number.MAX_SAFE_INTEGER,
    sizeCalculation: () => 1,
  });

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Counts a session that is about to be opened. Throws {@link Refused} if the address already has `max` sessions. */
  open(tables: ReadTables, address: string, id: Uint8Array, max: number): void {
    // Also check the address that was checked least recently. This removes the sessions of clients that do not return.
    const [oldest] = this.#byAddress.rkeys();
    if (oldest !== undefined) this.#forgetEnded(tables, oldest);
    if (oldest !== address) this.#forgetEnded(tables, address);
    const sessions = this.#byAddress.peek(address) ?? new Map<string, OpenedSession>();
    const name = hexOf(id);
    if (!sessions.has(name) && sessions.size >= max)
      throw new Refused({ code: 'too-many-client-sessions', client: `address ${address}`, max });
    sessions.set(name, { id, openedMs: this.#nowMs() });
    this.#byAddress.set(address, sessions);
  }

  forget(address: string, id: Uint8Array): void {
    const sessions = this.#byAddress.peek(address);
    if (sessions?.delete(hexOf(id)) === true && sessions.size === 0) this.#byAddress.delete(address);
  }

  #forgetEnded(tables: ReadTables, address: string): void {
    const sessions = this.#byAddress.peek(address);
    if (sessions === undefined) return;
    this.#byAddress.delete(address);
    let left = Math.min(checkedSessionsMax, sessions.size);
    // A session that still exists moves to the end of the map, after those of this round.
    for (const [name, session] of sessions) {
      if (left-- === 0) break;
      sessions.delete(name);
      if (isSessionOpen(tables, session.id) || this.#nowMs() - session.openedMs < openingTimeoutMs) sessions.set(name, session);
    }
    if (sessions.size > 0) this.#byAddress.set(address, sessions);
  }
}
