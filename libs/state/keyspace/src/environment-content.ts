import { ByteReader, type ByteWriter, varintBytes } from '@env-cli/support';

import { decodeLabels, type Label } from './label.ts';
import type { MergedVariables } from './merged-variables.ts';
import type { PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { VariableCursor } from './variable-bytes.ts';
import type { Variable } from './variable.ts';

/** The first fields of an environment's content. */
export interface EnvironmentHead {
  /** The revision that created the environment. It also identifies this incarnation of the name. */
  readonly createRevision: Revision;
  /** When the environment was created: milliseconds since 1970, in the cluster's wall-clock time. */
  readonly createTimeMs: number;
  readonly modifyRevision: Revision;
  readonly modifyTimeMs: number;
  /** The principal that made the last change. */
  readonly modifiedBy: string;
  /** The number of writes since the creation, from 1. */
  readonly version: number;
}

/** Returns a view of the writer's memory. */
export function encodeHead(writer: ByteWriter, head: EnvironmentHead): Uint8Array {
  return writer
    .varint(head.createRevision)
    .varint(head.createTimeMs)
    .varint(head.modifyRevision)
    .varint(head.modifyTimeMs)
    .text(head.modifiedBy)
    .varint(head.version)
    .cut();
}

/** Reads what {@link encodeHead} wrote. */
export function readHead(reader: ByteReader): EnvironmentHead {
  return {
    createRevision: reader.varint() as Revision,
    createTimeMs: reader.varint(),
    modifyRevision: reader.varint() as Revision,
    modifyTimeMs: reader.varint(),
    modifiedBy: reader.text(),
    version: reader.varint(),
  };
}

/** The content of an environment that is not written yet. */
export interface ContentParts {
  /** As encoded by {@link encodeHead}. */
  readonly head: Uint8Array;
  readonly description: Uint8Array;
  /** As encoded by `encodeLabels`. */
  readonly labels: Uint8Array;
  readonly variables: MergedVariables;
}

/** Writes head, description, labels, number of variables, and the variables sorted by name. */
export function writeContent(writer: ByteWriter, { head, description, labels, variables }: ContentParts): void {
  writer.raw(head).bytes(description).bytes(labels).varint(variables.count);
  variables.writeTo(writer);
}

/** The number of bytes of {@link writeContent}. */
export function contentBytesOfParts({ head, description, labels, variables }: ContentParts): number {
  const lengths = varintBytes(description.length) + varintBytes(labels.length) + varintBytes(variables.count);
  return head.length + lengths + description.length + labels.length + variables.lengthBytes;
}

/**
 * An environment at some revision. Decodes only the requested fields.
 *
 * Reading one variable, or iterating with the cursor, creates no objects for the others.
 */
export class EnvironmentReader {
  readonly namespace: string;
  readonly name: string;
  readonly createRevision: Revision;
  readonly createTimeMs: number;
  readonly modifyRevision: Revision;
  readonly modifyTimeMs: number;
  readonly version: number;
  /** The description in UTF-8, as a view of the record. */
  readonly description: Uint8Array;
  /** The encoded labels. Equal bytes mean equal labels. */
  readonly labelBytes: Uint8Array;
  readonly variableCount: number;
  readonly properties: PropertySection;
  /** Everything except the properties, as written by {@link writeContent}. */
  readonly content: Uint8Array;
  /** The offset of the first variable in the content. */
  readonly variablesAt: number;
  readonly #modifiedByAt: number;
  readonly #headEnd: number;

  constructor(namespace: string, name: string, properties: PropertySection, content: Uint8Array) {
    this.namespace = namespace;
    this.name = name;
    this.properties = properties;
    this.content = content;
    const reader = new ByteReader(content);
    this.createRevision = reader.varint() as Revision;
    this.createTimeMs = reader.varint();
    this.modifyRevision = reader.varint() as Revision;
    this.modifyTimeMs = reader.varint();
    this.#modifiedByAt = reader.position;
    reader.skip(reader.varint());
    this.version = reader.varint();
    this.#headEnd = reader.position;
    this.description = reader.bytes();
    this.labelBytes = reader.bytes();
    this.variableCount = reader.varint();
    this.variablesAt = reader.position;
  }

  /** The size of the environment, as limits and the quota count it. */
  get lengthBytes(): number {
    return this.properties.lengthBytes + this.content.length;
  }

  /** The principal that made the last change. */
  get modifiedBy(): string {
    const reader = new ByteReader(this.content);
    reader.skip(this.#modifiedByAt);
    return reader.text();
  }

  /** The fields of {@link head}, as encoded by {@link encodeHead}. */
  get headBytes(): Uint8Array {
    return this.content.subarray(0, this.#headEnd);
  }

  /** Writes {@link headBytes} without a view. */
  copyHeadTo(writer: ByteWriter): void {
    writer.range(this.content, 0, this.#headEnd);
  }

  get head(): EnvironmentHead {
    return {
      createRevision: this.createRevision,
      createTimeMs: this.createTimeMs,
      modifyRevision: this.modifyRevision,
      modifyTimeMs: this.modifyTimeMs,
      modifiedBy: this.modifiedBy,
      version: this.version,
    };
  }

  /** The labels, sorted by key. */
  labels(): Label[] {
    return decodeLabels(this.labelBytes);
  }

  /** Iterates over the variables in name order. */
  variables(): VariableCursor {
    return new VariableCursor(this.content, this.variablesAt, this.variableCount);
  }

  /** Returns a variable, or null. */
  variable(name: string): Variable | null {
    return this.cursorAt(name)?.variable() ?? null;
  }

  /** Returns a cursor at a variable, or null. */
  cursorAt(name: string): VariableCursor | null {
    const cursor = this.variables();
    while (cursor.next()) {
      const order = cursor.compareName(name);
      if (order === 0) return cursor;
      if (order > 0) return null;
    }
    return null;
  }
}

/** The record of a deleted environment, kept until its deletion is compacted. */
export interface Tombstone {
  /** The deleted incarnation. */
  readonly createRevision: Revision;
  readonly deleteRevision: Revision;
  readonly deleteTimeMs: number;
  readonly deletedBy: string;
}

export function writeTombstone(writer: ByteWriter, tombstone: Tombstone): void {
  writer
    .varint(tombstone.createRevision)
    .varint(tombstone.deleteRevision)
    .varint(tombstone.deleteTimeMs)
    .text(tombstone.deletedBy);
}

/** Reads what {@link writeTombstone} wrote. */
export function decodeTombstone(content: Uint8Array): Tombstone {
  const reader = new ByteReader(content);
  const tombstone = {
    createRevision: reader.varint() as Revision,
    deleteRevision: reader.varint() as Revision,
    deleteTimeMs: reader.varint(),
    deletedBy: reader.text(),
  };
  reader.end();
  return tombstone;
}
