import type { ByteWriter } from '@env-cli/support';

import { cursorOn, type VariableCursor } from './variable-bytes.ts';

/** The variables before a change. They are the end of `content`. */
export interface StoredVariables {
  readonly content: Uint8Array;
  readonly variablesAt: number;
  readonly variableCount: number;
}

/** The new state of one variable. */
export interface VariableEdit {
  readonly name: string;
  /** The range of the old variable in the content. For a new variable, the range is empty and at the place of its name. */
  readonly start: number;
  readonly end: number;
  /** As encoded by `writeVariable`; null if the variable is removed. */
  after: Uint8Array | null;
}

/** The change of one variable. At least one of the two is set. */
export interface VariableChange {
  readonly name: string;
  readonly before: VariableCursor | null;
  readonly after: VariableCursor | null;
}

/** The flags in the first byte of a variable change: the old variable follows, the new one follows. */
export const beforeFlag = 0x01;
export const afterFlag = 0x02;

const none = new Uint8Array(0);

/**
 * The variables of an environment after a change, and the changes to each of them. Their lengths are known before any byte is
 * copied, so that both are written only once, directly into their rows.
 */
export class MergedVariables {
  count: number;
  /** The number of bytes of {@link writeTo}. */
  lengthBytes: number;
  /** The number of bytes of {@link writeChangesTo}. */
  changesBytes = 0;
  readonly #content: Uint8Array;
  readonly #variablesAt: number;
  #edits: VariableEdit[] = [];

  constructor(base: StoredVariables | null) {
    this.#content = base?.content ?? none;
    this.#variablesAt = base?.variablesAt ?? 0;
    this.count = base?.variableCount ?? 0;
    this.lengthBytes = this.#content.length - this.#variablesAt;
  }

  get changeCount(): number {
    return this.#edits.length;
  }

  /** Adds an edit that changes something. Names must ascend. */
  add(edit: VariableEdit): void {
    const beforeBytes = edit.end - edit.start;
    const afterBytes = edit.after?.length ?? 0;
    this.count += (afterBytes > 0 ? 1 : 0) - (beforeBytes > 0 ? 1 : 0);
    this.lengthBytes += afterBytes - beforeBytes;
    this.changesBytes += 1 + beforeBytes + afterBytes;
    // A push to an empty array reserves 17 slots, and most writes have one edit.
    if (this.#edits.length === 0) this.#edits = [edit];
    else this.#edits.push(edit);
  }

  /** Sorted by name. */
  changes(): VariableChange[] {
    return this.#edits.map(({ name, start, end, after }) => ({
      name,
      before: start === end ? null : cursorOn(this.#content, start),
      after: after && cursorOn(after),
    }));
  }

  /** Writes all variables, sorted by name. Unchanged ones are copied in runs. */
  writeTo(writer: ByteWriter): void {
    let at = this.#variablesAt;
    for (const { start, end, after } of this.#edits) {
      writer.range(this.#content, at, start);
      if (after !== null) writer.raw(after);
      at = end;
    }
    writer.range(this.#content, at, this.#content.length);
  }

  /** Writes the changes, sorted by name. Each has its flags, then the old variable and the new one, as far as they exist. */
  writeChangesTo(writer: ByteWriter): void {
    for (const { start, end, after } of this.#edits) {
      writer.u8((start === end ? 0 : beforeFlag) | (after === null ? 0 : afterFlag)).range(this.#content, start, end);
      if (after !== null) writer.raw(after);
    }
  }
}
