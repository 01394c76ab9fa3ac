import { metaKeys, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** A key service or a recovery key that can unwrap the master key. */
export interface KeyHolder {
  /** Kind and key, such as `aws:arn:aws:kms:…` or `recovery:safe`; see {@link keyHolderName}. */
  readonly name: string;
  /** The master key, encrypted for this holder. At most `wrappedKeyBytesMax`. */
  readonly wrapped: Uint8Array;
}

/**
 * The row `master-key` of `meta`: the master key that wraps the keyring, once for each holder. It has no holders if the master key
 * is in a file or a command.
 */
export interface HeldMasterKey {
  /** `KeyringRow.masterKey`. */
  readonly masterKey: Uint8Array;
  readonly holders: readonly KeyHolder[];
}

/** Number of holders. Each one is a way to read every secret. */
export const keyHoldersMax = 8;
/** The name of a holder: a kind, a colon, and printable ASCII characters without spaces. */
export const keyHolderName = /^[a-z]{1,16}:[!-~]{1,495}$/;

const format = 1;

/** Format u8, id of the master key, holders. */
export function encodeHeldMasterKey({ masterKey, holders }: HeldMasterKey): Uint8Array {
  const writer = new ByteWriter(512).u8(format).bytes(masterKey);
  writeHolders(writer, holders);
  return writer.take();
}

/** Decodes the result of {@link encodeHeldMasterKey}. */
export function decodeHeldMasterKey(bytes: Uint8Array): HeldMasterKey {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('the row "master-key" of the table "meta" has an unknown format');
  const held = { masterKey: reader.bytes().slice(), holders: readHolders(reader) };
  reader.end();
  return held;
}

/** Number of holders, then each: name, wrapped master key. */
export function writeHolders(writer: ByteWriter, holders: readonly KeyHolder[]): void {
  writer.varint(holders.length);
  for (const { name, wrapped } of holders) writer.text(name).bytes(wrapped);
}

/** Decodes the result of {@link writeHolders}. */
export function readHolders(reader: ByteReader): KeyHolder[] {
  const holders: KeyHolder[] = [];
  // Copy the arrays: the source is valid only during its transaction.
  for (let left = reader.varint(); left > 0; left--) holders.push({ name: reader.text(), wrapped: reader.bytes().slice() });
  return holders;
}

/** The holders of the master key. Empty if it is in a file or a command, or if the cluster has none. */
export function readKeyHolders(tables: ReadTables): readonly KeyHolder[] {
  const bytes = tables.get('meta', metaKeys.masterKey);
  return bytes === undefined ? [] : decodeHeldMasterKey(bytes).holders;
}
