import { LRUCache } from 'lru-cache';

import { callersMax } from '../callers/callers.ts';

/** After this time, added bytes count with the factor 1/e. */
const addedFadeMs = 24 * 3_600_000;

interface Sum {
  readonly bytes: number;
  readonly atMs: number;
}

/** What principals have lately added to the state, each alone and together with the services that it has created. */
export class AddedBytes {
  readonly #nowMs: () => number;
  readonly #principals = new LRUCache<string, Sum>({ max: callersMax });
  readonly #creators = new LRUCache<string, Sum & { readonly heaviest: string }>({ max: callersMax });

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  add({ principal, creator }: { readonly principal: string; readonly creator: string }, bytes: number): void {
    const atMs = this.#nowMs();
    this.#principals.set(principal, { bytes: this.of(principal) + bytes, atMs });
    const before = this.#creators.peek(creator);
    const heaviest = before !== undefined && this.of(before.heaviest) > this.of(principal) ? before.heaviest : principal;
    this.#creators.set(creator, { heaviest, bytes: this.#faded(before) + bytes, atMs });
  }

  principals(): string[] {
    return [...this.#principals.keys()].toReversed();
  }

  of(principal: string): number {
    return this.#faded(this.#principals.peek(principal));
  }

  /** The sum of a creator and its services, and the part of the one that has added the most. */
  ofCreator(creator: string): { readonly bytes: number; readonly heaviestBytes: number } {
    const sum = this.#creators.peek(creator);
    return { bytes: this.#faded(sum), heaviestBytes: sum === undefined ? 0 : this.of(sum.heaviest) };
  }

  clear(): void {
    this.#principals.clear();
    this.#creators.clear();
  }

  #faded(sum: Sum | undefined): number {
    return sum === undefined ? 0 : sum.bytes * Math.exp((sum.atMs - this.#nowMs()) / addedFadeMs);
  }
}
