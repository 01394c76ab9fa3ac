import type { EnvironmentReader } from './environment-content.ts';
import type { VariableCursor } from './variable-bytes.ts';

/**
 * Finds several variables of one environment. Requests in name order need one pass over the record. For any other order an index
 * is built, so that setting 4,096 variables of 4,096 never takes 16 million steps.
 */
export class VariableFinder {
  readonly #environment: EnvironmentReader;
  /** At the first variable that is not below `#name`, if `#hasVariable` is set. */
  readonly #cursor: VariableCursor;
  #hasVariable: boolean;
  /** The last requested name. */
  #name = '';
  #isFound = false;
  /** The start of each variable; null until an index is needed. */
  #starts: readonly number[] | null = null;
  /** The last place in `#starts` that was compared. */
  #ordinal = 0;

  constructor(environment: EnvironmentReader) {
    this.#environment = environment;
    this.#cursor = environment.variables();
    this.#hasVariable = this.#cursor.next();
  }

  /** Returns a cursor at a variable, or null. The cursor is valid until the next call. */
  find(name: string): VariableCursor | null {
    if (name !== this.#name) {
      this.#isFound = this.#starts === null && name > this.#name ? this.#advanceTo(name) : this.#bisect(name);
      this.#name = name;
    }
    return this.#isFound ? this.#cursor : null;
  }

  /** The offset in the content at which the last requested variable starts, or would be inserted. */
  get start(): number {
    return this.#hasVariable ? this.#cursor.start : this.#environment.content.length;
  }

  #advanceTo(name: string): boolean {
    let order = -1;
    while (this.#hasVariable && (order = this.#cursor.compareName(name)) < 0) this.#hasVariable = this.#cursor.next();
    return order === 0;
  }

  #bisect(name: string): boolean {
    const starts = (this.#starts ??= startsOf(this.#environment));
    const { content } = this.#environment;
    let low = 0;
    // Requests in another order still have long ascending parts, so the search begins after the last result.
    for (let high = starts.length, middle = Math.min(this.#ordinal + 1, high - 1); low < high; middle = (low + high) >>> 1) {
      this.#ordinal = middle;
      const order = this.#cursor.moveTo(content, starts[middle]!).compareName(name);
      if (order === 0) return (this.#hasVariable = true);
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    this.#hasVariable = low < starts.length;
    if (this.#hasVariable) this.#cursor.moveTo(content, starts[low]!);
    return false;
  }
}

function startsOf(environment: EnvironmentReader): number[] {
  const starts: number[] = [];
  for (const cursor = environment.variables(); cursor.next();) starts.push(cursor.start);
  return starts;
}
