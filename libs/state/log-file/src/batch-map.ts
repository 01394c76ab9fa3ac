import type { Position } from './batch.ts';

/** A batch with entries, and the range of them that is valid. */
export interface BatchPlace extends Position {
  /** The length of the batch in the file. */
  readonly bytes: number;
  readonly firstIndex: number;
  /** Exclusive. A later batch replaced the entries from here on. */
  readonly endIndex: number;
}

/**
 * Finds the batch that holds an entry. Stores the first index and the position of each batch with valid entries in columns of
 * numbers, which takes 32 bytes per batch.
 */
export class BatchMap {
  #firstIndex: number[] = [];
  #segment: number[] = [];
  #offset: number[] = [];
  #bytes: number[] = [];
  #endIndex = 0;

  /** The index after the last entry; 0 if there are no entries. */
  get endIndex(): number {
    return this.#endIndex;
  }

  /** Appends a batch. It replaces all entries from its `firstIndex` on. */
  add(batch: BatchPlace): void {
    let kept = this.#firstIndex.length;
    while (kept > 0 && this.#firstIndex[kept - 1]! >= batch.firstIndex) kept--;
    for (const column of this.#columns()) column.length = kept;
    this.#firstIndex.push(batch.firstIndex);
    this.#segment.push(batch.segment);
    this.#offset.push(batch.offset);
    this.#bytes.push(batch.bytes);
    this.#endIndex = batch.endIndex;
  }

  /**
   * Returns the batches that hold the entries from `index` on, in order. They are in one segment and can be read with one read of
   * `bytesMax`, except that at least one batch is returned. Empty if `index` is not in the log.
   */
  from(index: number, bytesMax: number): BatchPlace[] {
    let at = this.#find(index);
    if (at < 0 || index >= this.#endIndex) return [];
    const first = this.#place(at);
    const places = [first];
    while (++at < this.#firstIndex.length) {
      const place = this.#place(at);
      if (place.segment !== first.segment || place.offset + place.bytes - first.offset > bytesMax) break;
      places.push(place);
    }
    return places;
  }

  /** The last valid index in the segments up to `segment`; 0 if there is none. */
  lastIndexUpTo(segment: number): number {
    const later = this.#firstFrom(segment + 1);
    if (later === 0) return 0;
    return (later < this.#firstIndex.length ? this.#firstIndex[later]! : this.#endIndex) - 1;
  }

  /** Removes the batches in the segments up to `segment`. */
  dropUpTo(segment: number): void {
    const later = this.#firstFrom(segment + 1);
    for (const column of this.#columns()) column.splice(0, later);
    if (this.#firstIndex.length === 0) this.#endIndex = 0;
  }

  /** The column position of the batch that holds `index`; −1 if `index` is before the first batch. */
  #find(index: number): number {
    return firstAbove(this.#firstIndex, index) - 1;
  }

  #firstFrom(segment: number): number {
    return firstAbove(this.#segment, segment - 1);
  }

  #place(at: number): BatchPlace {
    return {
      segment: this.#segment[at]!,
      offset: this.#offset[at]!,
      bytes: this.#bytes[at]!,
      firstIndex: this.#firstIndex[at]!,
      endIndex: this.#firstIndex[at + 1] ?? this.#endIndex,
    };
  }

  #columns(): readonly number[][] {
    return [this.#firstIndex, this.#segment, this.#offset, this.#bytes];
  }
}

/** The position of the first number above `bound` in an ascending column, or the length of the column. */
function firstAbove(column: readonly number[], bound: number): number {
  let low = 0;
  let high = column.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (column[middle]! <= bound) low = middle + 1;
    else high = middle;
  }
  return low;
}
