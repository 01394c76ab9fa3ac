import { assert, ByteReader, ByteWriter, encodeUtf8, MalformedBytes } from '@env-cli/support';

import type { HashedTables } from './hashed-tables.ts';
import { sessionIdBytes } from './session-row.ts';

const format = 1;

/**
 * The keys of these rows consist of the highest possible session id and the name of the principal. They therefore follow all
 * sessions.
 */
const prefix = new Uint8Array(sessionIdBytes).fill(0xff);

/** The lowest key of `sessions` that is not a session id. */
export const sessionIdsEnd = Uint8Array.of(...prefix, 0);

interface Count {
  readonly key: Uint8Array;
  sessions: number;
  /** The value in the table. */
  stored: Uint8Array | undefined;
}

/**
 * Counts the open sessions of each principal, in one row of `sessions` per principal. Includes only sessions that are marked as
 * counted, which are those opened from feature level 3 on.
 *
 * The rows are written at the end of a transaction. Their content does not depend on the grouping of entries into transactions.
 */
export class SessionCounts {
  readonly #tables: HashedTables;
  readonly #counts = new Map<string, Count>();

  constructor(tables: HashedTables) {
    this.#tables = tables;
  }

  of(principal: string): number {
    return this.#load(principal).sessions;
  }

  add(principal: string): void {
    this.#load(principal).sessions++;
  }

  remove(principal: string): void {
    const count = this.#load(principal);
    assert(count.sessions > 0, 'the count of a principal includes each of its counted sessions');
    count.sessions--;
  }

  /** Writes the changed counts. */
  flush(): void {
    for (const count of this.#counts.values()) {
      const { key, sessions, stored } = count;
      if (sessions === sessionsIn(stored)) continue;
      const value = sessions === 0 ? undefined : new ByteWriter(8).u8(format).varint(sessions).take();
      if (value !== undefined) this.#tables.put('sessions', key, value, stored);
      else if (stored !== undefined) this.#tables.remove('sessions', key, stored);
      count.stored = value;
    }
  }

  #load(principal: string): Count {
    let count = this.#counts.get(principal);
    if (count === undefined) {
      const key = Uint8Array.of(...prefix, ...encodeUtf8(principal));
      const stored = this.#tables.get('sessions', key);
      count = { key, sessions: sessionsIn(stored), stored };
      this.#counts.set(principal, count);
    }
    return count;
  }
}

function sessionsIn(stored: Uint8Array | undefined): number {
  if (stored === undefined) return 0;
  const reader = new ByteReader(stored);
  if (reader.u8() !== format) throw new MalformedBytes('a count of sessions of an unknown format');
  const sessions = reader.varint();
  reader.end();
  return sessions;
}
