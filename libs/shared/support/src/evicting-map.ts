interface Entry<Key, Value> {
  readonly key: Key;
  readonly value: Value;
  older: Entry<Key, Value> | null;
  newer: Entry<Key, Value> | null;
}

/**
 * A map of limited size. The entries that were set longest ago make space for new ones, in constant time for each.
 *
 * A `Map` also knows its oldest entry, but V8 finds it only by walking over all deleted entries before it.
 */
export class EvictingMap<Key, Value> {
  readonly #entries = new Map<Key, Entry<Key, Value>>();
  readonly #sizeMax: number;
  readonly #sizeOf: (value: Value) => number;
  #size = 0;
  #oldest: Entry<Key, Value> | null = null;
  #newest: Entry<Key, Value> | null = null;

  /** `sizeOf` must always return the same size for a value. It defaults to 1, so that `sizeMax` is a number of entries. */
  constructor(sizeMax: number, sizeOf: (value: Value) => number = () => 1) {
    this.#sizeMax = sizeMax;
    this.#sizeOf = sizeOf;
  }

  /** The entry that is evicted next. Null if the map is empty. */
  get oldest(): { readonly key: Key; readonly value: Value } | null {
    return this.#oldest;
  }

  /** Whether a further entry with this value would evict another one. */
  isFullFor(value: Value): boolean {
    return this.#size + this.#sizeOf(value) > this.#sizeMax;
  }

  /** Does not change the age of the entry. */
  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  /** Oldest first. */
  *values(): IterableIterator<Value> {
    for (const { value } of this.#entries.values()) yield value;
  }

  /** Adds or replaces an entry, which becomes the newest. */
  set(key: Key, value: Value): void {
    this.delete(key);
    const entry: Entry<Key, Value> = { key, value, older: this.#newest, newer: null };
    if (this.#newest === null) this.#oldest = entry;
    else this.#newest.newer = entry;
    this.#newest = entry;
    this.#entries.set(key, entry);
    this.#size += this.#sizeOf(value);
    while (this.#size > this.#sizeMax && this.#oldest !== null) this.delete(this.#oldest.key);
  }

  delete(key: Key): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    const { older, newer } = entry;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    this.#entries.delete(key);
    this.#size -= this.#sizeOf(entry.value);
  }

  clear(): void {
    this.#entries.clear();
    this.#size = 0;
    this.#oldest = null;
    this.#newest = null;
  }
}
