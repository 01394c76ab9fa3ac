import { ByteReader, ByteWriter, varintBytes } from '@env-cli/support';

import { type ChangeLinks, extendChain, writeLinks } from './chain.ts';
import { writeUpdateStart } from './change-row.ts';
import type { DraftBuffers } from './draft-buffers.ts';
import { chainOf, contentBytesOf, writeRowStart } from './environment-row.ts';
import type { CachedRow } from './environment-rows.ts';
import { decodeLabels, type Label } from './label.ts';
import { afterFlag, beforeFlag } from './merged-variables.ts';
import { PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { VariableCursor, writeVariable } from './variable-bytes.ts';
import type { Variable } from './variable.ts';

const none = new Uint8Array(0);
const afterCursor = new VariableCursor(none, 0, 0);
const writer = new ByteWriter(16 * 1024);

/**
 * A write of one variable to an existing environment, without a reason. It writes the same rows as an `EnvironmentDraft`, but copies
 * all other fields as ranges of the old row (docs/decisions/0072-direct-writes.md).
 */
export class VariableDraft {
  readonly cached: CachedRow;
  /** The variable before the write; null if it is new. */
  readonly before: VariableCursor | null;
  readonly contentBytesBefore: number;
  /** The number of variables after the write. */
  readonly variableCount: number;
  readonly #buffers: DraftBuffers;
  readonly #row: Uint8Array;
  // Offsets in the old row, in the order of its fields.
  readonly #contentAt: number;
  readonly #modifyRevisionAt: number;
  readonly #descriptionAt: number;
  readonly #labelsAt: number;
  readonly #countAt: number;
  readonly #variablesAt: number;
  readonly #variableStart: number;
  readonly #variableEnd: number;
  readonly #version: number;
  /** The fields of the new head from `modifyRevision` on. */
  #modified: Uint8Array = none;
  /** The new variable. */
  #after: Uint8Array = none;

  /** The row must satisfy `isPlainLiveRow`. */
  constructor(cached: CachedRow, variable: string, buffers: DraftBuffers) {
    const row = cached.bytes!;
    this.cached = cached;
    this.#buffers = buffers;
    this.#row = row;
    this.contentBytesBefore = contentBytesOf(row);
    this.#contentAt = row.length - this.contentBytesBefore;
    const reader = new ByteReader(row, this.#contentAt);
    this.#modifyRevisionAt = reader.skipVarints(2).position;
    this.#version = reader.skipVarints(2).skipBytes().varint();
    this.#descriptionAt = reader.position;
    this.#labelsAt = reader.skipBytes().position;
    this.#countAt = reader.skipBytes().position;
    const count = reader.varint();
    this.#variablesAt = reader.position;
    const cursor = new VariableCursor(row, this.#variablesAt, count);
    let order = -1;
    while (order < 0 && cursor.next()) order = cursor.compareName(variable);
    this.before = order === 0 ? cursor : null;
    this.#variableStart = order < 0 ? row.length : cursor.start;
    this.#variableEnd = order === 0 ? cursor.end : this.#variableStart;
    this.variableCount = order === 0 ? count : count + 1;
  }

  /** Sets the variable. Returns false if it already has this content. */
  set(variable: Variable, timeMs: number, principal: string): boolean {
    const { parts } = this.#buffers;
    parts
      .varint(variable.changedRevision)
      .varint(timeMs)
      .text(principal)
      .varint(this.#version + 1);
    this.#modified = parts.cut();
    writeVariable(parts, variable);
    this.#after = parts.cut();
    return this.before?.hasSameContent(afterCursor.moveTo(this.#after, 0)) !== true;
  }

  /** The size of the environment after {@link set}. */
  get contentBytes(): number {
    const replaced = this.#descriptionAt - this.#modifyRevisionAt + this.#variablesAt - this.#countAt + this.#beforeBytes;
    return this.contentBytesBefore - replaced + this.#modified.length + varintBytes(this.variableCount) + this.#after.length;
  }

  labels(): Label[] {
    return decodeLabels(new ByteReader(this.#row, this.#labelsAt).bytes());
  }

  /** Encodes the row of the environment and the row of `changes`. The next call overwrites the second one. */
  rowsAt(revision: Revision): { readonly environment: Uint8Array; readonly change: Uint8Array } {
    const position = { revision, ordinal: 0 };
    const { contentBytes } = this;
    const changedBytes = 1 + this.#beforeBytes + this.#after.length;
    const links = extendChain(writer, chainOf(this.#row), { position, changedBytes, contentBytes });
    const environment = this.#encodeEnvironment(writer.lend());
    const keyframeContent = links.keyframe === position ? environment.subarray(-contentBytes) : null;
    return { environment, change: this.#encodeChange(links, keyframeContent) };
  }

  get #beforeBytes(): number {
    return this.#variableEnd - this.#variableStart;
  }

  #encodeEnvironment(chain: Uint8Array): Uint8Array {
    const { rows } = this.#buffers;
    const row = this.#row;
    writeRowStart(rows, true, chain, PropertySection.none);
    this.#writeHead(rows);
    rows.range(row, this.#descriptionAt, this.#countAt).varint(this.variableCount);
    rows.range(row, this.#variablesAt, this.#variableStart).raw(this.#after);
    return rows.range(row, this.#variableEnd, row.length).cut();
  }

  /** See `encodeChange`. */
  #encodeChange(links: ChangeLinks, keyframeContent: Uint8Array | null): Uint8Array {
    const row = this.#row;
    writeUpdateStart(writer, this.cached.key, keyframeContent !== null);
    this.#writeHead(writer);
    writeLinks(writer.bytes(none), links);
    writer.range(row, this.#contentAt, this.#descriptionAt);
    writer.range(row, this.#labelsAt, this.#countAt).range(row, this.#descriptionAt, this.#labelsAt);
    if (keyframeContent !== null) writer.bytes(keyframeContent);
    writer.varint(1).u8(this.before === null ? afterFlag : beforeFlag | afterFlag);
    return writer.range(row, this.#variableStart, this.#variableEnd).raw(this.#after).lend();
  }

  #writeHead(to: ByteWriter): void {
    to.range(this.#row, this.#contentAt, this.#modifyRevisionAt).raw(this.#modified);
  }
}
