import { ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { newestOfChain } from './chain.ts';
import { decodeTombstone, EnvironmentReader, type Tombstone } from './environment-content.ts';
import { PropertySection } from './property-section.ts';
import type { ChangePosition } from './row-keys.ts';

/** The formats of a row without and with properties. */
const plainFormat = 1;
const propertiesFormat = 2;
const liveKind = 1;
const tombstoneKind = 2;
const chainLengthAt = 2;

/** The row of a name: its chain of changes, and either the environment or its tombstone. Decodes only the requested parts. */
export class EnvironmentRow {
  readonly namespace: string;
  readonly name: string;
  /** The encoded row. */
  readonly bytes: Uint8Array;
  /** False for a tombstone. */
  readonly isLive: boolean;
  /** The properties of the environment, or those that its deletion has set. */
  readonly properties: PropertySection;
  readonly #contentAt: number;
  #live: EnvironmentReader | null = null;

  /** Throws `MalformedBytes` on another format, and on unknown properties. */
  constructor(namespace: string, name: string, bytes: Uint8Array) {
    this.namespace = namespace;
    this.name = name;
    this.bytes = bytes;
    this.isLive = isLiveRow(bytes);
    const reader = afterChain(bytes);
    this.properties = readProperties(bytes, reader);
    this.#contentAt = reader.position;
  }

  /** The environment; null if it is deleted. */
  get live(): EnvironmentReader | null {
    if (!this.isLive) return null;
    return (this.#live ??= new EnvironmentReader(
      this.namespace,
      this.name,
      this.properties,
      this.bytes.subarray(this.#contentAt),
    ));
  }

  /** Null if the environment exists. */
  get tombstone(): Tombstone | null {
    return this.isLive ? null : decodeTombstone(this.bytes.subarray(this.#contentAt));
  }

  /** The position of the newest change of the name. */
  get newestChange(): ChangePosition {
    return newestOfChain(chainOf(this.bytes));
  }

  /** Writes the row without its content or tombstone. */
  copyStartTo(writer: ByteWriter): void {
    writer.range(this.bytes, 0, this.#contentAt);
  }
}

/**
 * Writes the start of a row of `environments`: format, kind (1 live, 2 tombstone), length of the chain, chain, and in format 2 the
 * properties. The content or tombstone follows.
 */
export function writeRowStart(writer: ByteWriter, isLive: boolean, chain: Uint8Array, properties: PropertySection): void {
  writer
    .u8(properties.isEmpty ? plainFormat : propertiesFormat)
    .u8(isLive ? liveKind : tombstoneKind)
    .bytes(chain);
  if (!properties.isEmpty) properties.writeTo(writer);
}

/** Decodes the environment of a row; null for a tombstone. Most reads need nothing else. */
export function readLive(namespace: string, name: string, bytes: Uint8Array): EnvironmentReader | null {
  if (!isLiveRow(bytes)) return null;
  const reader = afterChain(bytes);
  const properties = readProperties(bytes, reader);
  return new EnvironmentReader(namespace, name, properties, bytes.subarray(reader.position));
}

/** A reader at the start of the chain of a row. */
export function chainOf(bytes: Uint8Array): ByteReader {
  return new ByteReader(bytes, chainLengthAt).skipVarints(1);
}

/** The length of a row after its chain: the properties, and the content or tombstone. */
export function contentBytesOf(bytes: Uint8Array): number {
  return afterChain(bytes).remaining;
}

/** True if the row is not a tombstone. Throws `MalformedBytes` on another format. */
export function isLiveRow(bytes: Uint8Array): boolean {
  if (bytes[0] !== plainFormat && bytes[0] !== propertiesFormat) throw new MalformedBytes('an environment of an unknown format');
  const kind = bytes[1];
  if (kind !== liveKind && kind !== tombstoneKind) throw new MalformedBytes('an environment of an unknown kind');
  return kind === liveKind;
}

function afterChain(bytes: Uint8Array): ByteReader {
  return new ByteReader(bytes, chainLengthAt).skipBytes();
}

/** `reader` is at the end of the chain of the row. */
function readProperties(bytes: Uint8Array, reader: ByteReader): PropertySection {
  return bytes[0] === plainFormat ? PropertySection.none : PropertySection.read(reader);
}
