import { assert, ByteWriter, equalBytes } from '@env-cli/support';

import type { ChangeKind, ChangeParts } from './change-row.ts';
import type { DraftBuffers } from './draft-buffers.ts';
import { contentBytesOfParts, encodeHead, EnvironmentReader, writeContent } from './environment-content.ts';
import type { EnvironmentRow } from './environment-row.ts';
import { encodeLabels, type Label, sortedLabels } from './label.ts';
import { PropertySection } from './property-section.ts';
import type { Revision } from './revision.ts';
import { type VariableCursor, writeVariable } from './variable-bytes.ts';
import { VariableEdits } from './variable-edits.ts';
import type { VariableContent } from './variable.ts';

/** The metadata that a write adds to each of its changes. */
export interface WriteStamp {
  /** The revision of the write, used only if it changes something. */
  readonly revision: Revision;
  readonly timeMs: number;
  readonly principal: string;
  readonly reason: Uint8Array;
  /** The version of a copied environment. Defaults to the next one. */
  readonly version?: number;
}

/** The net effect of a write on one environment. Its bytes are valid as long as `DraftBuffers` states. */
export interface NetChange extends ChangeParts {
  /** The row before the write; null if the name is unknown. */
  readonly row: EnvironmentRow | null;
  readonly stamp: WriteStamp;
  /** The size of the environment after the write. If it is deleted, only the properties count. */
  readonly contentBytes: number;
}

/** The environment as a change leaves it. Null if it is deleted. */
export function environmentAfter({
  kind,
  namespace,
  name,
  after,
  propertiesAfter,
  contentBytes,
}: NetChange): EnvironmentReader | null {
  if (kind === 'deleted') return null;
  const writer = new ByteWriter(contentBytes);
  writeContent(writer, after);
  return new EnvironmentReader(namespace, name, propertiesAfter, writer.take());
}

const none = new Uint8Array(0);

/** An environment during a write: the state before the write, and the effect of the operations so far. */
export class EnvironmentDraft {
  readonly namespace: string;
  readonly name: string;
  /** The row before the write; null if the name is unknown. */
  readonly row: EnvironmentRow | null;
  /**
   * The properties after the operations so far. They belong to one incarnation: `create` and `delete` remove them. Those that are
   * set after `delete` go to the tombstone.
   */
  properties: PropertySection;
  readonly #stamp: WriteStamp;
  readonly #buffers: DraftBuffers;
  /** The environment before the write, or null after an operation deleted it. */
  #base: EnvironmentReader | null;
  #exists: boolean;
  readonly #variables: VariableEdits;
  #labels: Map<string, string> | null = null;
  #description: Uint8Array | null = null;

  constructor(namespace: string, name: string, row: EnvironmentRow | null, stamp: WriteStamp, buffers: DraftBuffers) {
    this.namespace = namespace;
    this.name = name;
    this.row = row;
    this.#stamp = stamp;
    this.#buffers = buffers;
    this.#base = row?.live ?? null;
    this.#exists = this.#base !== null;
    this.properties = this.#base?.properties ?? PropertySection.none;
    this.#variables = new VariableEdits(this.#base);
  }

  /** The revision of the write, if it changes something. */
  get revision(): Revision {
    return this.#stamp.revision;
  }

  /** True if the environment exists after the operations so far. */
  get exists(): boolean {
    return this.#exists;
  }

  /** A variable after the operations so far, or null. The cursor is valid until the next call. */
  variable(name: string): VariableCursor | null {
    return this.#variables.get(name);
  }

  create(): void {
    assert(!this.#exists, 'only a missing environment is created');
    this.#exists = true;
    this.properties = PropertySection.none;
  }

  delete(): void {
    this.#exists = false;
    this.#base = null;
    this.clearVariables();
    this.#labels = null;
    this.#description = null;
    this.properties = PropertySection.none;
  }

  /** Sets a variable, and returns its bytes. It counts as changed only if its new content differs from the old one. */
  setVariable({ name, value, secret, hash, type, comment, details }: VariableContent): Uint8Array {
    const { parts } = this.#buffers;
    writeVariable(parts, { name, value, secret, hash, type, comment, changedRevision: this.#stamp.revision, details });
    const encoded = parts.cut();
    this.#variables.set(name, encoded);
    return encoded;
  }

  /** Sets a variable that {@link setVariable} has encoded for another draft of the same write. */
  setEncoded(name: string, encoded: Uint8Array): void {
    this.#variables.set(name, encoded);
  }

  removeVariable(name: string): void {
    this.#variables.set(name, null);
  }

  clearVariables(): void {
    this.#variables.clear();
  }

  setLabel(label: Label): void {
    this.#labelMap().set(label.key, label.value);
  }

  removeLabel(key: string): void {
    this.#labelMap().delete(key);
  }

  clearLabels(): void {
    this.#labels = new Map();
  }

  describe(description: Uint8Array): void {
    this.#description = description;
  }

  /** The number of labels after the operations so far. */
  get labelCount(): number {
    return this.#labelMap().size;
  }

  /** Returns the net effect of the write, or null if there is none. */
  net(): NetChange | null {
    const before = this.row?.live ?? null;
    if (!this.#exists && before === null) return null;
    const kind = this.#kind(before);
    const variables = this.#variables.merge(kind === 'updated' ? 'skip' : 'replace');
    const labels =
      this.#labels === null ? (this.#base?.labelBytes ?? none) : encodeLabels(this.#buffers.parts, this.#sortedLabels());
    const description = this.#description ?? this.#base?.description ?? none;
    const { namespace, name, row, properties: propertiesAfter } = this;
    const isUnchanged =
      kind === 'updated' &&
      variables.changeCount === 0 &&
      equalBytes(labels, before!.labelBytes) &&
      equalBytes(description, before!.description) &&
      propertiesAfter.equals(before!.properties);
    if (isUnchanged) return null;
    const after = { head: this.#headAfter(kind === 'recreated' ? null : before), description, labels, variables };
    const contentBytes = propertiesAfter.lengthBytes + (this.#exists ? contentBytesOfParts(after) : 0);
    const stamp = this.#stamp;
    return { kind, namespace, name, reason: stamp.reason, before, after, propertiesAfter, row, stamp, contentBytes };
  }

  #kind(before: EnvironmentReader | null): ChangeKind {
    if (!this.#exists) return 'deleted';
    if (before === null) return 'created';
    return this.#base === null ? 'recreated' : 'updated';
  }

  /** The head after the write. `continues` is the existing incarnation, or null for a new one. */
  #headAfter(continues: EnvironmentReader | null): Uint8Array {
    const { revision, timeMs, principal, version } = this.#stamp;
    return encodeHead(this.#buffers.parts, {
      createRevision: continues?.createRevision ?? revision,
      createTimeMs: continues?.createTimeMs ?? timeMs,
      modifyRevision: revision,
      modifyTimeMs: timeMs,
      modifiedBy: principal,
      version: version ?? (continues?.version ?? 0) + 1,
    });
  }

  #labelMap(): Map<string, string> {
    this.#labels ??= new Map((this.#base?.labels() ?? []).map(({ key, value }) => [key, value]));
    return this.#labels;
  }

  #sortedLabels(): Label[] {
    return sortedLabels([...this.#labels!].map(([key, value]) => ({ key, value })));
  }
}
