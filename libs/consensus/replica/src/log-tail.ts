import type { Index } from '@env-cli/raft';

/** A mark is set after this number of appended bytes. */
const markBytes = 1024 * 1024;

/** Decides how many entries the log keeps for followers that were briefly offline. */
export class LogTail {
  readonly #entriesMax: number;
  readonly #marksMax: number;
  /** The last index at each mark, oldest first, with about `markBytes` between two marks. */
  #marks: number[] = [];
  #sinceMark = 0;

  constructor(entriesMax: number, bytesMax: number) {
    this.#entriesMax = entriesMax;
    this.#marksMax = Math.max(1, Math.ceil(bytesMax / markBytes));
  }

  appended(index: Index, bytes: number): void {
    this.#sinceMark += bytes;
    if (this.#sinceMark < markBytes) return;
    this.#sinceMark = 0;
    // Remove marks above an index that was overwritten. They would cause the log to release too many entries.
    while (this.#marks.length > 0 && this.#marks.at(-1)! >= index) this.#marks.pop();
    this.#marks.push(index);
    if (this.#marks.length > this.#marksMax) this.#marks = this.#marks.slice(-this.#marksMax);
  }

  /** The highest index that slow followers do not need. */
  releasableIndex(lastIndex: Index): number {
    const byBytes = this.#marks.length < this.#marksMax ? 0 : this.#marks[0]!;
    return Math.max(0, byBytes, lastIndex - this.#entriesMax);
  }
}
