import { addressOfPeer } from '../peer-address.ts';

/** The places for callers that have not proved an identity. A new caller always gets one, so that it can prove its identity. */
export class UnprovenShare {
  count = 0;
  evictedCount = 0;
  readonly #max: number;
  /** Each set has the oldest place first. */
  readonly #byAddress = new Map<string, Set<() => void>>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Returns a function that frees the place, and that can be called again. `evict` runs if another caller gets the place. */
  add(peer: string, evict: () => void): () => void {
    if (this.count >= this.#max) this.#evictOne();
    const address = addressOfPeer(peer);
    const places = this.#byAddress.get(address) ?? new Set();
    const free = (): void => {
      if (!places.delete(lose)) return;
      this.count--;
      if (places.size === 0) this.#byAddress.delete(address);
    };
    const lose = (): void => {
      free();
      evict();
    };
    this.#byAddress.set(address, places.add(lose));
    this.count++;
    return free;
  }

  #evictOne(): void {
    const [oldest] = [...this.#byAddress.values()].reduce((most, places) => (places.size > most.size ? places : most));
    this.evictedCount++;
    oldest!();
  }
}
