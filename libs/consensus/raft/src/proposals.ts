import type { Index } from './entry.ts';

/**
 * The proposals of a leader that are not committed, or not durable on the leader, oldest first. Proposals that are durable only
 * on followers stay in the memory of the leader too.
 */
export class Proposals {
  #ids: number[] = [];
  #indexes: Index[] = [];
  #sizes: number[] = [];
  #head = 0;
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(id: number, index: Index, sizeBytes: number): void {
    this.#ids.push(id);
    this.#indexes.push(index);
    this.#sizes.push(sizeBytes);
    this.#bytes += sizeBytes;
  }

  /** Removes the proposals up to `index`. They are committed, and durable on the leader. */
  settle(index: Index): void {
    const before = this.#head;
    while (this.#head < this.#ids.length && this.#indexes[this.#head]! <= index) this.#bytes -= this.#sizes[this.#head++]!;
    if (this.#head === before || (this.#head < this.#ids.length && this.#head < 1024)) return;
    this.#ids = this.#ids.slice(this.#head);
    this.#indexes = this.#indexes.slice(this.#head);
    this.#sizes = this.#sizes.slice(this.#head);
    this.#head = 0;
  }

  /** The proposals after the commit index. Their outcome is unknown. */
  idsAfter(commitIndex: Index): number[] {
    return this.#ids.filter((_, at) => at >= this.#head && this.#indexes[at]! > commitIndex);
  }
}
