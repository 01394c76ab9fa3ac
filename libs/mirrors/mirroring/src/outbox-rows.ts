import type { CachedTable, ReadTables, Revision } from '@env-cli/keyspace';
import { bytesOfBinaryString } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { environmentOfKey, mirrorEnvironmentKey, keyRangeAfter } from './mirror-keys.ts';

const outboxKinds = ['deliver', 'withdraw'] as const;

export type OutboxKind = (typeof outboxKinds)[number];

/** The pending work for one environment of one mirror. A newer change replaces the row. */
export interface OutboxRow {
  readonly kind: OutboxKind;
  /** The newest revision that the target does not hold, or the revision at which the environment left the mirror. */
  readonly revision: Revision;
  /** The oldest revision that the target does not hold. */
  readonly firstRevision: Revision;
  /** The wall-clock time of the cluster at the oldest revision. */
  readonly sinceMs: number;
  /**
   * The log index of the entry that wrote the row. A report contains the index that the mirror worker read. If the row was
   * written again since then, the report does not remove it.
   */
  readonly enqueuedIndex: number;
}

/** A row and its environment. */
export interface DueEnvironment extends OutboxRow {
  readonly environment: string;
}

const format = 1;
const writer = new ByteWriter(32);

/** Encodes a row of `outbox`: format, kind, revision, distance to the first revision, time, index. */
function encodeOutboxRow(row: OutboxRow): Uint8Array {
  return writer
    .u8(format)
    .u8(outboxKinds.indexOf(row.kind))
    .varint(row.revision)
    .varint(row.revision - row.firstRevision)
    .varint(row.sinceMs)
    .varint(row.enqueuedIndex)
    .take();
}

function decodeOutboxRow(bytes: Uint8Array): OutboxRow {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('an unknown format of an outbox row');
  const kind = outboxKinds[reader.u8()];
  if (kind === undefined) throw new MalformedBytes('an unknown kind of an outbox row');
  const revision = reader.varint();
  const row = {
    kind,
    revision: revision as Revision,
    firstRevision: (revision - reader.varint()) as Revision,
    sinceMs: reader.varint(),
    enqueuedIndex: reader.varint(),
  };
  reader.end();
  return row;
}

/** The rows of `outbox` in a transaction. */
export class OutboxRows {
  readonly #table: CachedTable;

  constructor(table: CachedTable) {
    this.#table = table;
  }

  get(mirror: number, environment: string): OutboxRow | null {
    const bytes = this.#table.get(mirrorEnvironmentKey(mirror, environment));
    return bytes === undefined ? null : decodeOutboxRow(bytes);
  }

  /** Adds or replaces a row. Returns whether the row is new. */
  put(
    mirror: number,
    environment: string,
    due: { readonly kind: OutboxKind; readonly revision: Revision; readonly timeMs: number; readonly index: number },
  ): boolean {
    const before = this.get(mirror, environment);
    const row = {
      kind: due.kind,
      revision: due.revision,
      firstRevision: before === null || before.firstRevision > due.revision ? due.revision : before.firstRevision,
      sinceMs: before?.sinceMs ?? due.timeMs,
      enqueuedIndex: due.index,
    };
    this.#table.put(mirrorEnvironmentKey(mirror, environment), encodeOutboxRow(row));
    return before === null;
  }

  remove(mirror: number, environment: string): void {
    this.#table.remove(mirrorEnvironmentKey(mirror, environment));
  }
}

/** One row; null if nothing is pending. */
export function readOutboxRow(tables: ReadTables, mirror: number, environment: string): OutboxRow | null {
  const bytes = tables.get('outbox', bytesOfBinaryString(mirrorEnvironmentKey(mirror, environment)));
  return bytes === undefined ? null : decodeOutboxRow(bytes);
}

/** At most `limit` rows of a mirror, sorted by environment. Starts after the environment `after`; empty: from the first row. */
export function readOutbox(tables: ReadTables, mirror: number, after: string, limit: number): DueEnvironment[] {
  return tables
    .range('outbox', { ...keyRangeAfter(mirror, after), limit })
    .map(({ key, value }) => ({ environment: environmentOfKey(key), ...decodeOutboxRow(value) }));
}
