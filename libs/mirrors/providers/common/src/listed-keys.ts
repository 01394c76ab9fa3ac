import type { ReadCalls } from '@env-cli/outbox';

/**
 * The keys of a store that can only list all of them. One complete listing serves all environments of a mirror. Scans refresh it, and the mirror
 * adds its own changes. The listing says which keys to read. It does not replace the read.
 */
export class ListedKeys<Entry> {
  readonly #list: (calls: ReadCalls) => AsyncIterable<readonly (readonly [key: string, entry: Entry])[]>;
  readonly #groupOf: (key: string) => string;
  #groups: Map<string, Map<string, Entry>> | null = null;
  #listing: Promise<void> | null = null;
  /** Changes during a listing. The listing can miss them. */
  #changes: (readonly [key: string, entry: Entry | null])[] = [];

  /** `list` yields pages and rejects if it cannot see all keys. `groupOf` returns the group of a key, such as its environment. */
  constructor(
    list: (calls: ReadCalls) => AsyncIterable<readonly (readonly [key: string, entry: Entry])[]>,
    groupOf: (key: string) => string,
  ) {
    this.#list = list;
    this.#groupOf = groupOf;
  }

  /** The keys of one group. Lists the store if that has not happened yet. */
  async group(name: string, calls: ReadCalls): Promise<ReadonlyMap<string, Entry>> {
    if (this.#groups === null) await this.refresh(calls);
    return this.#groups!.get(name) ?? new Map<string, Entry>();
  }

  /** Lists the store again and returns all keys. */
  async refresh(calls: ReadCalls): Promise<readonly (readonly [key: string, entry: Entry])[]> {
    this.#listing ??= this.#listed(calls).finally(() => (this.#listing = null));
    await this.#listing;
    return [...(this.#groups?.values() ?? [])].flatMap((group) => [...group]);
  }

  /** Records a change that the mirror made. Null: the key was deleted. */
  changed(key: string, entry: Entry | null): void {
    if (this.#listing !== null) this.#changes.push([key, entry]);
    if (this.#groups !== null) this.#put(this.#groups, key, entry);
  }

  async #listed(calls: ReadCalls): Promise<void> {
    this.#changes = [];
    const groups = new Map<string, Map<string, Entry>>();
    for await (const page of this.#list(calls)) for (const [key, entry] of page) this.#put(groups, key, entry);
    for (const [key, entry] of this.#changes) this.#put(groups, key, entry);
    this.#groups = groups;
  }

  #put(groups: Map<string, Map<string, Entry>>, key: string, entry: Entry | null): void {
    const name = this.#groupOf(key);
    const group = groups.get(name) ?? new Map<string, Entry>();
    if (entry === null) group.delete(key);
    else group.set(key, entry);
    if (group.size === 0) groups.delete(name);
    else groups.set(name, group);
  }
}
