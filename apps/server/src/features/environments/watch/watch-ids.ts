import type { ProtoWriter } from '@env-cli/wire';

import type { Encoded } from '../../../calls/requests/service-definition.ts';

/** Field numbers of `envcli.v1.WatchResponse`. */
const field = { watchId: 1, otherWatchIds: 8 } as const;

/** The ids that a client has chosen for one or more watches that receive the same messages. */
export class WatchIds implements Iterable<bigint> {
  /** Most watches have one id, which needs less memory without a set. */
  #ids: bigint | Set<bigint>;
  /** Kept, because thousands of ids take longer to encode than a change. */
  #encoded: Encoded | null = null;

  constructor(id: bigint) {
    this.#ids = id;
  }

  /** The ids of one or more groups together. */
  static of([first, ...others]: readonly WatchIds[]): WatchIds {
    if (others.length === 0) return first!;
    const all = new WatchIds(0n);
    all.#ids = new Set(first);
    for (const ids of others) all.addAll(ids);
    return all;
  }

  get size(): number {
    return typeof this.#ids === 'bigint' ? 1 : this.#ids.size;
  }

  /** Writes the ids as the first fields of a message. */
  writeTo(writer: ProtoWriter): void {
    if (typeof this.#ids === 'bigint') return writer.int64(field.watchId, this.#ids);
    if (this.#encoded !== null) return writer.raw(this.#encoded);
    const [first, ...others] = this.#ids;
    writer.int64(field.watchId, first!);
    writer.packedInt64(field.otherWatchIds, others);
    this.#encoded = writer.copyFrom(0);
  }

  [Symbol.iterator](): IterableIterator<bigint> {
    return (typeof this.#ids === 'bigint' ? [this.#ids] : this.#ids).values();
  }

  addAll(others: WatchIds): void {
    const ids = this.#toChange();
    for (const id of others) ids.add(id);
  }

  delete(id: bigint): void {
    this.#toChange().delete(id);
  }

  #toChange(): Set<bigint> {
    this.#encoded = null;
    return typeof this.#ids === 'bigint' ? (this.#ids = new Set([this.#ids])) : this.#ids;
  }
}
