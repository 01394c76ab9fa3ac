import { assert } from '@env-cli/support';

import type { Index } from './entry.ts';

/**
 * The appends in flight to one follower, oldest first: a ring of last indexes and sizes, with a limit for the count and the
 * bytes.
 *
 * The last append can exceed the limit in bytes. Otherwise an append that is larger than the limit could never be sent.
 */
export class Inflights {
  readonly #lasts: Float64Array;
  readonly #sizes: Float64Array;
  readonly #bytesMax: number;
  #start = 0;
  #count = 0;
  #bytes = 0;

  constructor(messagesMax: number, bytesMax: number) {
    this.#lasts = new Float64Array(messagesMax);
    this.#sizes = new Float64Array(messagesMax);
    this.#bytesMax = bytesMax;
  }

  get messages(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the follower must acknowledge an append before the next one is sent. */
  get full(): boolean {
    return this.#count === this.#lasts.length || this.#bytes >= this.#bytesMax;
  }

  add(last: Index, bytes: number): void {
    assert(!this.full, 'no append is sent while the window is full');
    const at = (this.#start + this.#count) % this.#lasts.length;
    this.#lasts[at] = last;
    this.#sizes[at] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Removes all appends whose last entry is at or before `index`. */
  acknowledge(index: Index): void {
    while (this.#count > 0 && this.#lasts[this.#start]! <= index) {
      this.#bytes -= this.#sizes[this.#start]!;
      this.#start = (this.#start + 1) % this.#lasts.length;
      this.#count--;
    }
  }

  clear(): void {
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }
}
