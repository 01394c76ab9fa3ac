import { LRUCache } from 'lru-cache';

/** Estimated memory of an entry besides its strings: the hash, the object and the place in the map. */
const entryBytes = 350;

/** What a member remembers of tokens, by the hash of the token. The oldest entries make space for new ones. */
export class TokenCache<Entry extends { readonly untilMs: number; readonly text: string }> {
  readonly #entries: LRUCache<string, Entry>;

  constructor(bytesMax: number) {
    this.#entries = new LRUCache({ maxSize: bytesMax, sizeCalculation: ({ text }) => entryBytes + 2 * text.length });
  }

  get(hash: string, nowMs: number): Entry | null {
    const entry = this.#entries.get(hash);
    if (entry === undefined) return null;
    if (nowMs < entry.untilMs) return entry;
    this.#entries.delete(hash);
    return null;
  }

  set(hash: string, entry: Entry): void {
    this.#entries.set(hash, entry);
  }

  clear(): void {
    this.#entries.clear();
  }
}
