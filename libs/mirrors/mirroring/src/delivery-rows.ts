import type { CachedTable, ReadTables, Revision } from '@env-cli/keyspace';
import { bytesOfBinaryString } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { environmentOfKey, mirrorEnvironmentKey, keyRangeAfter } from './mirror-keys.ts';

/** The content of the target for an environment, as the mirror worker reported it. */
export interface Delivered {
  readonly revision: Revision;
  /** The wall-clock time of the cluster when the report was applied. */
  readonly timeMs: number;
  /** A hash of the content. */
  readonly contentHash: Uint8Array;
  /** The version that the store assigned, in UTF-8. Can be empty. */
  readonly remoteVersion: Uint8Array;
  /** The status of single variables, from `encodeStatus`. Empty if all variables are delivered. */
  readonly detail: Uint8Array;
}

/** A dead letter: the reason why a revision was not delivered. */
export interface Failed {
  readonly revision: Revision;
  readonly timeMs: number;
  /** The delivery state as one word, for lists. */
  readonly status: string;
  /** The status from `encodeStatus`. */
  readonly detail: Uint8Array;
}

/** A row of `deliveries`. At least one of the fields is set. */
export interface DeliveryRow {
  /** Null: nothing was delivered yet. */
  readonly delivered: Delivered | null;
  /** Null: no delivery failed since. */
  readonly failed: Failed | null;
  /** The home has left this region, and the target can keep objects that the mirror no longer updates. Feature level 5. */
  readonly isAbandoned?: true;
}

/** A row and its environment. */
export interface EnvironmentDelivery extends DeliveryRow {
  readonly environment: string;
}

const format = 1;
const deliveredFlag = 0x01;
const failedFlag = 0x02;
const abandonedFlag = 0x04;

/** Writes the format, the flags (1 delivered, 2 failed, 4 abandoned), then the fields that are set. */
function encodeDelivery({ delivered, failed, isAbandoned }: DeliveryRow): Uint8Array {
  const flags = (delivered === null ? 0 : deliveredFlag) | (failed === null ? 0 : failedFlag) | (isAbandoned ? abandonedFlag : 0);
  const writer = new ByteWriter(128).u8(format).u8(flags);
  if (delivered !== null) {
    writer
      .varint(delivered.revision)
      .varint(delivered.timeMs)
      .bytes(delivered.contentHash)
      .bytes(delivered.remoteVersion)
      .bytes(delivered.detail);
  }
  if (failed !== null) writer.varint(failed.revision).varint(failed.timeMs).text(failed.status).bytes(failed.detail);
  return writer.take();
}

function decodeDelivery(bytes: Uint8Array): DeliveryRow {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('an unknown format of a delivery row');
  const flags = reader.u8();
  const row = {
    delivered: (flags & deliveredFlag) === 0 ? null : readDelivered(reader),
    failed: (flags & failedFlag) === 0 ? null : readFailed(reader),
  };
  reader.end();
  return (flags & abandonedFlag) === 0 ? row : { ...row, isAbandoned: true };
}

function readDelivered(reader: ByteReader): Delivered {
  return {
    revision: reader.varint() as Revision,
    timeMs: reader.varint(),
    contentHash: reader.bytes(),
    remoteVersion: reader.bytes(),
    detail: reader.bytes(),
  };
}

function readFailed(reader: ByteReader): Failed {
  return { revision: reader.varint() as Revision, timeMs: reader.varint(), status: reader.text(), detail: reader.bytes() };
}

/** The rows of `deliveries` in a transaction. */
export class DeliveryRows {
  readonly #table: CachedTable;

  constructor(table: CachedTable) {
    this.#table = table;
  }

  get(mirror: number, environment: string): DeliveryRow | null {
    const bytes = this.#table.get(mirrorEnvironmentKey(mirror, environment));
    return bytes === undefined ? null : decodeDelivery(bytes);
  }

  put(mirror: number, environment: string, row: DeliveryRow): void {
    this.#table.put(mirrorEnvironmentKey(mirror, environment), encodeDelivery(row));
  }

  remove(mirror: number, environment: string): void {
    this.#table.remove(mirrorEnvironmentKey(mirror, environment));
  }
}

/** One row. Null if nothing was reported yet, or if the environment was withdrawn. */
export function readDelivery(tables: ReadTables, mirror: number, environment: string): DeliveryRow | null {
  const bytes = tables.get('deliveries', bytesOfBinaryString(mirrorEnvironmentKey(mirror, environment)));
  return bytes === undefined ? null : decodeDelivery(bytes);
}

/** At most `limit` rows of a mirror, sorted by environment. Starts after the environment `after`; empty: from the first row. */
export function readDeliveries(tables: ReadTables, mirror: number, after: string, limit: number): EnvironmentDelivery[] {
  return tables
    .range('deliveries', { ...keyRangeAfter(mirror, after), limit })
    .map(({ key, value }) => ({ environment: environmentOfKey(key), ...decodeDelivery(value) }));
}
