import { ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { newestOfChain } from './chain.ts';
import { decodeTombstone, EnvironmentReader, type Tombstone } from './environment-content.ts';
import type { ChangePosition } from './row-keys.ts';

const format = 1;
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
  readonly #contentAt: number;
  #live: EnvironmentReader | null = null;

  /** Throws `MalformedBytes` on another format. */
  constructor(namespace: string, name: string, bytes: Uint8Array) {
    this.namespace = namespace;
    this.name = name;
    this.bytes = bytes;
    this.isLive = isLiveRow(bytes);
    this.#contentAt = bytes.length - contentBytesOf(bytes);
  }

  /** The environment; null if it is deleted. */
  get live(): EnvironmentReader | null {
    if (this.isLive) this.#live ??= new EnvironmentReader(this.namespace, this.name, this.bytes.subarray(this.#contentAt));
    return this.#live;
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

/** Writes the start of a row of `environments`: format, kind (1 live, 2 tombstone), length of the chain, chain. The content or tombstone follows. */
export function writeRowStart(writer: ByteWriter, isLive: boolean, chain: Uint8Array): void {
  writer
    .u8(format)
    .u8(isLive ? liveKind : tombstoneKind)
    .bytes(chain);
}

/** Decodes the environment of a row; null for a tombstone. Most reads need nothing else. */
export function readLive(namespace: string, name: string, bytes: Uint8Array): EnvironmentReader | null {
  return isLiveRow(bytes) ? new EnvironmentReader(namespace, name, bytes.subarray(bytes.length - contentBytesOf(bytes))) : null;
}

/** A reader at the start of the chain of a row. */
export function chainOf(bytes: Uint8Array): ByteReader {
  return new ByteReader(bytes, chainLengthAt).skipVarints(1);
}

/** The length of the content or tombstone in a row. */
export function contentBytesOf(bytes: Uint8Array): number {
  return new ByteReader(bytes, chainLengthAt).skipBytes().remaining;
}

/** True if the row is not a tombstone. Throws `MalformedBytes` on another format. */
export function isLiveRow(bytes: Uint8Array): boolean {
  if (bytes[0] !== format) throw new MalformedBytes('an environment of an unknown format');
  const kind = bytes[1];
  if (kind !== liveKind && kind !== tombstoneKind) throw new MalformedBytes('an environment of an unknown kind');
  return kind === liveKind;
}
