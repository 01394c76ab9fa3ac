import type { ByteWriter } from '@env-cli/support';

import { writeVariableChange } from './change-row.ts';
import type { EnvironmentReader } from './environment-content.ts';
import { VariableCursor } from './variable-bytes.ts';

/** Reads each new variable while it is compared. */
const afterCursor = new VariableCursor(new Uint8Array(0), 0, 0);

/** The variables of an environment after a change, and the changes to each of them. */
export interface MergedVariables {
  readonly count: number;
  /** Consecutive variables, sorted by name. A view that the next merge overwrites. */
  readonly variables: Uint8Array;
  readonly changeCount: number;
  /** As encoded by `writeVariableChange`, sorted by name. */
  readonly changes: Uint8Array;
}

/** How to treat the previous variables. */
export interface MergeOptions {
  /** True to keep variables that are not in the overlay. */
  readonly keepOthers: boolean;
  /** True to leave a variable unchanged if its new content is the same. */
  readonly skipSame: boolean;
}

/**
 * Merges changed variables (encoded, or null if removed) into the previous ones. Unchanged variables are copied in runs, so that
 * changing one of 4,096 variables needs a copy and not 4,096 decodings.
 */
export class VariableMerge {
  readonly #before: EnvironmentReader | null;
  readonly #variables: ByteWriter;
  readonly #changes: ByteWriter;
  #count = 0;
  #changeCount = 0;
  #runStart = 0;
  #runEnd = 0;

  /** `variables` is a scratch buffer. The result contains a part of `changes`. */
  constructor(before: EnvironmentReader | null, variables: ByteWriter, changes: ByteWriter) {
    this.#before = before;
    this.#variables = variables;
    this.#changes = changes;
  }

  merge(overlay: ReadonlyMap<string, Uint8Array | null>, options: MergeOptions): MergedVariables {
    const cursor = this.#before?.variables();
    let more = cursor?.next() ?? false;
    // A sort has a high fixed cost, and most writes change one variable.
    for (const name of overlay.size === 1 ? overlay.keys() : [...overlay.keys()].toSorted()) {
      let order = 1;
      while (more && (order = cursor!.compareName(name)) < 0) {
        this.#passOver(cursor!, options.keepOthers);
        more = cursor!.next();
      }
      const met = more && order === 0;
      this.#put(met ? cursor! : null, overlay.get(name) ?? null, options.skipSame);
      if (met) more = cursor!.next();
    }
    for (; more; more = cursor!.next()) this.#passOver(cursor!, options.keepOthers);
    this.#copyRun();
    return {
      count: this.#count,
      variables: this.#variables.lend(),
      changeCount: this.#changeCount,
      changes: this.#changes.cut(),
    };
  }

  #put(before: VariableCursor | null, after: Uint8Array | null, skipSame: boolean): void {
    if (before !== null && after !== null && skipSame && before.hasSameContent(afterCursor.moveTo(after, 0))) {
      this.#keep(before);
      return;
    }
    if (before === null && after === null) return;
    this.#change(before, after);
    if (after === null) return;
    this.#copyRun();
    this.#variables.raw(after);
    this.#count++;
  }

  #passOver(before: VariableCursor, isKept: boolean): void {
    if (isKept) this.#keep(before);
    else this.#change(before, null);
  }

  #change(before: VariableCursor | null, after: Uint8Array | null): void {
    writeVariableChange(this.#changes, before, after);
    this.#changeCount++;
  }

  #keep(variable: VariableCursor): void {
    this.#count++;
    if (this.#runEnd === variable.start) {
      this.#runEnd = variable.end;
      return;
    }
    this.#copyRun();
    this.#runStart = variable.start;
    this.#runEnd = variable.end;
  }

  #copyRun(): void {
    if (this.#runEnd > this.#runStart) this.#variables.range(this.#before!.content, this.#runStart, this.#runEnd);
    this.#runStart = 0;
    this.#runEnd = 0;
  }
}
