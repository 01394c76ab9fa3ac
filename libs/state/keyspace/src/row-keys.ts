import { ByteReader, ByteWriter, decodeName } from '@env-cli/support';

import { bytesOfBinaryString } from './binary-string.ts';
import type { Revision } from './revision.ts';

/** The position of a change in the change log: its revision, and its ordinal within the revision (u16). */
export interface ChangePosition {
  readonly revision: Revision;
  readonly ordinal: number;
}

const writer = new ByteWriter(16 * 1024);

/**
 * The key of an environment's row as a binary string: namespace, a zero byte, name. Neither contains a zero byte, so rows sort by
 * namespace and then by name.
 */
export function environmentKey(namespace: string, name: string): string {
  return `${namespace}\0${name}`;
}

/** {@link environmentKey} as bytes. Both names are ASCII. */
export function environmentKeyBytes(namespace: string, name: string): Uint8Array {
  return writer.ascii(namespace).u8(0).ascii(name).cut();
}

/** The lowest key above all names with this prefix. */
export function afterPrefix(namespace: string, prefix: string): Uint8Array {
  // Names are ASCII, so all their bytes are at most 0x7f.
  return bytesOfBinaryString(`${namespace}\0${prefix}\u00ff`);
}

/** The name in the key of an environment's row. */
export function nameOfKey(key: Uint8Array): string {
  let name = '';
  for (let i = key.indexOf(0) + 1; i < key.length; i++) name += String.fromCharCode(key[i]!);
  return name;
}

/** The namespace in the key of an environment's row. */
export function namespaceOfKey(key: Uint8Array): string {
  return decodeName(key, 0, key.indexOf(0));
}

/** The key of a row of `changes`: revision u64 and ordinal u16, both big-endian, so that rows sort by them. */
export function changeKey(revision: number, ordinal: number): Uint8Array {
  return writer.u64(revision).u16(ordinal).cut();
}

/** The position in a key of `changes`. */
export function changePosition(key: Uint8Array): ChangePosition {
  const reader = new ByteReader(key);
  const position = { revision: reader.u64() as Revision, ordinal: reader.u16() };
  reader.end();
  return position;
}

/** The next higher key. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
