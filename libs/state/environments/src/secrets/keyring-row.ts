import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** An encrypted key. The state never contains a key in plain text. */
export interface WrappedKey {
  /** The key, encrypted with the master key. At most `wrappedKeyBytesMax`. */
  readonly wrapped: Uint8Array;
  /** 16 bytes that are derived from the key. They show whether the key was unwrapped correctly. */
  readonly check: Uint8Array;
}

/** A key that encrypts values. */
export interface DataKey extends WrappedKey {
  /** From 1, without gaps. */
  readonly id: number;
  /** Displayed cluster time in milliseconds since 1970. */
  readonly createdAtMs: number;
  /** Number of encryptions that members reserved. They may not have used all of them. */
  readonly sealsTaken: number;
}

/**
 * The row `keyring` of `meta`: the encryption keys of the cluster, wrapped with the master key. The master key itself is outside
 * of the cluster.
 *
 * The hash key never changes, because hashes of old and new values are compared. Data keys are never deleted, because the history
 * and snapshots need them. The newest data key is in use.
 */
export interface KeyringRow {
  /** From 1. Each change of the keys increases it. */
  readonly version: number;
  /** Id of the master key (8 bytes), derived from the key. Empty if the master key is a command. */
  readonly masterKey: Uint8Array;
  readonly hashKey: WrappedKey;
  /** Ordered by id. At least one. */
  readonly dataKeys: readonly DataKey[];
  /** No secret in an environment, an open request or a revert uses a data key older than this one. 0 before the first scan. */
  readonly resealedId: number;
  /** Rises when a value returns with an earlier key, which a running scan can have missed. Absent before that. Feature level 6. */
  readonly scanRound?: number;
}

/** Length of a wrapped key. A key service can add more data than the built-in encryption. */
export const wrappedKeyBytesMax = 4096;
/** Bytes of `WrappedKey.check`. */
export const keyCheckBytes = 16;
/** Length of the id of a master key. */
export const masterKeyNameBytes = 8;

/**
 * Number of data keys. They are never deleted. With a new one every three months, this is enough for 1,000 years. A cluster that
 * encrypts 80,000 values per second needs a new one every 15 hours, and this is enough for 7 years.
 */
export const dataKeysMax = 4096;

/** As {@link dataKeysMax}, for `add-data-key`, which members use below feature level 3. */
export const addedDataKeysMax = 1000;

/**
 * Number of encryptions with one data key. NIST SP 800-38D §8.3 allows 2^32 random 96-bit nonces, which keeps the probability of
 * a collision below 2^-32.
 */
export const sealsPerDataKeyMax = 2 ** 32;

/**
 * Number of encryptions that a member reserves at a time. It loses unused ones when it stops, so a data key is enough for 4,096
 * starts.
 */
export const sealsTakenAtOnceMax = 2 ** 20;

const format = 1;

/** Format u8, version, master key, hash key, resealed id, number of data keys, then each: id, time, seals taken, wrapped, check; [round]. */
export function encodeKeyring({ version, masterKey, hashKey, dataKeys, resealedId, scanRound }: KeyringRow): Uint8Array {
  const writer = new ByteWriter(512).u8(format).varint(version).bytes(masterKey);
  writeWrappedKey(writer, hashKey);
  writer.varint(resealedId).varint(dataKeys.length);
  for (const key of dataKeys) {
    writer.varint(key.id).varint(key.createdAtMs).varint(key.sealsTaken);
    writeWrappedKey(writer, key);
  }
  if (scanRound !== undefined) writer.varint(scanRound);
  return writer.take();
}

/** Decodes the result of {@link encodeKeyring}. */
export function decodeKeyring(bytes: Uint8Array): KeyringRow {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('the row "keyring" of the table "meta" has an unknown format');
  const version = reader.varint();
  const masterKey = reader.bytes().slice();
  const hashKey = readWrappedKey(reader);
  const resealedId = reader.varint();
  const dataKeys: DataKey[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const head = { id: reader.varint(), createdAtMs: reader.varint(), sealsTaken: reader.varint() };
    dataKeys.push({ ...head, ...readWrappedKey(reader) });
  }
  const round = reader.remaining > 0 && { scanRound: reader.varint() };
  reader.end();
  return { version, masterKey, hashKey, dataKeys, resealedId, ...round };
}

/** Writes the wrapped key, then its check value. */
export function writeWrappedKey(writer: ByteWriter, { wrapped, check }: WrappedKey): void {
  writer.bytes(wrapped).bytes(check);
}

/** Decodes the result of {@link writeWrappedKey}. */
export function readWrappedKey(reader: ByteReader): WrappedKey {
  // Copy the arrays: the source is valid only during its transaction.
  return { wrapped: reader.bytes().slice(), check: reader.bytes().slice() };
}
