import { ByteReader, type ByteWriter, equalBytes, MalformedBytes } from '@env-cli/support';

import { type ChangeLinks, readPosition, writeLinks } from './chain.ts';
import { type ContentParts, type EnvironmentHead, type EnvironmentReader, readHead } from './environment-content.ts';
import { afterFlag, beforeFlag, type VariableChange } from './merged-variables.ts';
import type { ChangePosition } from './row-keys.ts';
import { decodeLabels, type Label } from './label.ts';
import { PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { cursorOn, type VariableCursor } from './variable-bytes.ts';

/**
 * The net effect of a revision on an environment: `created` (it did not exist before), `updated`, `deleted`, or `recreated`
 * (deleted and created in the same write, as a new incarnation).
 */
export const changeKinds = ['created', 'updated', 'deleted', 'recreated'] as const;

export type ChangeKind = (typeof changeKinds)[number];

/** The formats of a change without and with properties on either side. */
const plainFormat = 1;
const propertiesFormat = 2;
const labelsFlag = 0x01;
const descriptionFlag = 0x02;
const keyframeFlag = 0x04;
const propertiesFlag = 0x08;

const none = new Uint8Array(0);

/** The fields of a change row. */
export interface ChangeParts {
  readonly kind: ChangeKind;
  readonly namespace: string;
  readonly name: string;
  readonly reason: Uint8Array;
  /** Null if the environment did not exist. */
  readonly before: EnvironmentReader | null;
  /** For `deleted`: an empty environment with the head of the deleted incarnation, and the revision, time and principal of the deletion. */
  readonly after: ContentParts;
  readonly propertiesAfter: PropertySection;
}

/**
 * Encodes a row of `changes`. Returns a view that the next use of `writer` overwrites.
 *
 * `keyframeContent` is the content after the change, if an `updated` row is a keyframe. Rows of other kinds contain the whole state anyway.
 */
export function encodeChange(
  writer: ByteWriter,
  { kind, namespace, name, reason, before, after, propertiesAfter }: ChangeParts,
  links: ChangeLinks,
  keyframeContent: Uint8Array | null,
): Uint8Array {
  const labelsBefore = before?.labelBytes ?? none;
  const descriptionBefore = before?.description ?? none;
  const labelsChanged = !equalBytes(labelsBefore, after.labels);
  const descriptionChanged = !equalBytes(descriptionBefore, after.description);
  const propertiesBefore = before?.properties ?? PropertySection.none;
  const propertiesChanged = !propertiesBefore.equals(propertiesAfter);
  const hasProperties = propertiesChanged || !propertiesAfter.isEmpty;
  writer
    .u8(hasProperties ? propertiesFormat : plainFormat)
    .u8(changeKinds.indexOf(kind) + 1)
    .u8(
      (labelsChanged ? labelsFlag : 0) |
        (descriptionChanged ? descriptionFlag : 0) |
        (keyframeContent === null ? 0 : keyframeFlag) |
        (propertiesChanged ? propertiesFlag : 0),
    )
    .text(namespace)
    .text(name);
  writeLinks(writer.raw(after.head).bytes(reason), links);
  before?.copyHeadTo(writer);
  writer.bytes(after.labels);
  if (labelsChanged) writer.bytes(labelsBefore);
  writer.bytes(after.description);
  if (descriptionChanged) writer.bytes(descriptionBefore);
  if (hasProperties) propertiesAfter.writeTo(writer);
  if (propertiesChanged) propertiesBefore.writeTo(writer);
  if (keyframeContent !== null) writer.bytes(keyframeContent);
  writer.varint(after.variables.changeCount);
  after.variables.writeChangesTo(writer);
  return writer.lend();
}

/** A row of the change log. Decodes only the requested fields. */
export class ChangeReader {
  readonly position: ChangePosition;
  readonly kind: ChangeKind;
  readonly namespace: string;
  readonly name: string;
  /** The head after the change. For `deleted`, `modifyRevision`, `modifyTimeMs` and `modifiedBy` are those of the deletion. */
  readonly head: EnvironmentHead;
  /** The reason given by the user, in UTF-8. */
  readonly reason: Uint8Array;
  readonly depth: number;
  /** The previous change of the same name; revision 0 if there is none. It may be compacted. */
  readonly previous: ChangePosition;
  readonly skip: ChangePosition;
  readonly keyframe: ChangePosition;
  /** The head before the change; null if the environment did not exist. */
  readonly before: EnvironmentHead | null;
  readonly labelBytesBefore: Uint8Array;
  readonly labelBytesAfter: Uint8Array;
  readonly descriptionBefore: Uint8Array;
  readonly descriptionAfter: Uint8Array;
  /** Empty if the environment did not exist. */
  readonly propertiesBefore: PropertySection;
  /** For `deleted`: the properties of the tombstone. */
  readonly propertiesAfter: PropertySection;
  /** The content after the change if an `updated` row is a keyframe, else null. */
  readonly keyframeContent: Uint8Array | null;
  readonly variableChangeCount: number;
  readonly #bytes: Uint8Array;
  readonly #flags: number;
  readonly #variablesAt: number;

  constructor(position: ChangePosition, bytes: Uint8Array) {
    this.position = position;
    this.#bytes = bytes;
    const reader = new ByteReader(bytes);
    const format = reader.u8();
    if (format !== plainFormat && format !== propertiesFormat) throw new MalformedBytes('a change of an unknown format');
    const kind = changeKinds[reader.u8() - 1];
    if (kind === undefined) throw new MalformedBytes('a change of an unknown kind');
    this.kind = kind;
    this.#flags = reader.u8();
    this.namespace = reader.text();
    this.name = reader.text();
    this.head = readHead(reader);
    this.reason = reader.bytes();
    this.depth = reader.varint();
    this.previous = readPosition(reader);
    this.skip = readPosition(reader);
    this.keyframe = readPosition(reader);
    this.before = kind === 'created' ? null : readHead(reader);
    this.labelBytesAfter = reader.bytes();
    this.labelBytesBefore = (this.#flags & labelsFlag) === 0 ? this.labelBytesAfter : reader.bytes();
    this.descriptionAfter = reader.bytes();
    this.descriptionBefore = (this.#flags & descriptionFlag) === 0 ? this.descriptionAfter : reader.bytes();
    this.propertiesAfter = format === plainFormat ? PropertySection.none : PropertySection.read(reader);
    this.propertiesBefore = (this.#flags & propertiesFlag) === 0 ? this.propertiesAfter : PropertySection.read(reader);
    this.keyframeContent = (this.#flags & keyframeFlag) === 0 ? null : reader.bytes();
    this.variableChangeCount = reader.varint();
    this.#variablesAt = reader.position;
  }

  get revision(): Revision {
    return this.position.revision;
  }

  /** The size of the row in bytes. */
  get lengthBytes(): number {
    return this.#bytes.length;
  }

  /** The labels before the change; empty if the environment did not exist. */
  labelsBefore(): Label[] {
    return decodeLabels(this.labelBytesBefore);
  }

  /** The labels after the change; empty if it was deleted. */
  labelsAfter(): Label[] {
    return decodeLabels(this.labelBytesAfter);
  }

  /** The changed variables, sorted by name. The cursors are views of the row. */
  *variableChanges(): IterableIterator<VariableChange> {
    let at = this.#variablesAt;
    for (let left = this.variableChangeCount; left > 0; left--) {
      const sides = this.#bytes[at]!;
      at += 1;
      let before: VariableCursor | null = null;
      let after: VariableCursor | null = null;
      if ((sides & beforeFlag) !== 0) {
        before = cursorOn(this.#bytes, at);
        at = before.end;
      }
      if ((sides & afterFlag) !== 0) {
        after = cursorOn(this.#bytes, at);
        at = after.end;
      }
      const named = after ?? before;
      if (named === null) throw new MalformedBytes('a variable change without an old and a new value');
      yield { name: named.name, before, after };
    }
  }
}
