import { assert } from '@env-cli/support';

/**
 * A deterministic random number generator (sfc32). The same seed produces the same numbers on every machine. Not suitable for
 * secrets.
 */
export class Random {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;

  constructor(seed: number, salt = 0) {
    this.#a = 0x9e3779b9 ^ Math.floor(seed / 0x1_0000_0000);
    this.#b = 0x243f6a88 ^ salt;
    this.#c = seed >>> 0;
    // The first numbers of adjacent seeds are similar. Skip them.
    for (let i = 0; i < 16; i++) this.#next();
  }

  /**
   * A separate generator for one component of a run. A component can then change without changing the others, so a failing run
   * can be shrunk.
   */
  static of(seed: number, name: string): Random {
    let hash = 0x811c9dc5;
    for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
    return new Random(seed, hash);
  }

  /** An integer from 0 to `boundExclusive` − 1. */
  below(boundExclusive: number): number {
    assert(boundExclusive >= 1, 'the range is not empty');
    return Math.floor(this.fraction() * boundExclusive);
  }

  /** An integer from `min` to `max`, both inclusive. */
  between(min: number, max: number): number {
    return min + this.below(max - min + 1);
  }

  /** A number in [0, 1). */
  fraction(): number {
    return this.#next() / 0x1_0000_0000;
  }

  /** A number in [`min`, `max`). */
  span(min: number, max: number): number {
    return min + this.fraction() * (max - min);
  }

  /** Returns true with this probability. */
  chance(probability: number): boolean {
    return this.fraction() < probability;
  }

  /** Returns a random element. The list must not be empty. */
  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }

  bytes(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => this.below(256));
  }

  #next(): number {
    const sum = (this.#a + this.#b + this.#counter++) >>> 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) >>> 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) >>> 0;
    return sum;
  }
}
