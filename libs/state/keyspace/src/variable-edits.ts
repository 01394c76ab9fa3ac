import type { EnvironmentReader } from './environment-content.ts';
import { MergedVariables, type VariableEdit } from './merged-variables.ts';
import { cursorOn, VariableCursor } from './variable-bytes.ts';
import { VariableFinder } from './variable-finder.ts';

/** Read both sides of an edit while they are compared. */
const beforeCursor = new VariableCursor(new Uint8Array(0), 0, 0);
const afterCursor = new VariableCursor(new Uint8Array(0), 0, 0);

/** The variables of an environment with edits. An edit replaces a range of the content, so that no other variable is decoded again. */
export class VariableEdits {
  readonly #base: EnvironmentReader | null;
  readonly #finder: VariableFinder | null;
  #edits: VariableEdit[] = [];
  /** Null while the names of the edits ascend. Most writes therefore need no map and no sort. */
  #byName: Map<string, VariableEdit> | null = null;
  /** True if variables without an edit are removed. */
  #isCleared = false;

  /** `base` is null for an environment that does not exist. */
  constructor(base: EnvironmentReader | null) {
    this.#base = base;
    this.#finder = base === null ? null : new VariableFinder(base);
  }

  /** A variable after the edits so far, or null. The cursor is valid until the next call of any method. */
  get(name: string): VariableCursor | null {
    const edit = this.#editOf(name);
    if (edit !== undefined) return edit.after === null ? null : cursorOn(edit.after);
    return this.#isCleared ? null : (this.#finder?.find(name) ?? null);
  }

  /** Sets a variable to its encoded form, or removes it if `after` is null. */
  set(name: string, after: Uint8Array | null): void {
    const known = this.#editOf(name);
    if (known !== undefined) {
      known.after = after;
      return;
    }
    const before = this.#finder?.find(name);
    const start = this.#finder?.start ?? 0;
    const edit = { name, start, end: before?.end ?? start, after };
    // A push to an empty array reserves 17 slots, and most writes have one edit.
    if (this.#edits.length === 0) this.#edits = [edit];
    else this.#edits.push(edit);
    this.#byName?.set(name, edit);
  }

  /** Removes all variables. */
  clear(): void {
    this.#edits = [];
    this.#byName = null;
    this.#isCleared = true;
  }

  /** Returns the result of all edits. With `same: 'skip'`, a variable stays unchanged if its new content equals the old one. */
  merge(same: 'skip' | 'replace'): MergedVariables {
    if (this.#isCleared) this.#removeOthers();
    if (this.#byName !== null) this.#edits.sort((a, b) => a.start - b.start || (a.name < b.name ? -1 : 1));
    const merged = new MergedVariables(this.#base);
    for (const edit of this.#edits) if (this.#isChange(edit, same)) merged.add(edit);
    return merged;
  }

  #editOf(name: string): VariableEdit | undefined {
    if (this.#byName === null) {
      const { length } = this.#edits;
      if (length === 0 || this.#edits[length - 1]!.name < name) return undefined;
      this.#byName = new Map(this.#edits.map((edit) => [edit.name, edit]));
    }
    return this.#byName.get(name);
  }

  #removeOthers(): void {
    for (const cursor = this.#base?.variables(); cursor?.next() === true;) {
      const { name } = cursor;
      if (this.#editOf(name) === undefined) this.set(name, null);
    }
  }

  #isChange({ start, end, after }: VariableEdit, same: 'skip' | 'replace'): boolean {
    if (start === end) return after !== null;
    if (after === null || same === 'replace') return true;
    return !beforeCursor.moveTo(this.#base!.content, start).hasSameContent(afterCursor.moveTo(after, 0));
  }
}
