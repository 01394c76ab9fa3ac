import type { VendorStore } from './vendor-store.ts';

/** A program that reads its settings. A read fails if it throws, or returns a value that the key never had. */
export class ReadingProgram {
  readonly failures: string[] = [];
  readCount = 0;
  readonly #store: VendorStore;
  readonly #accepted: ReadonlyMap<string, Set<string>>;

  constructor(store: VendorStore, values: readonly (readonly [key: string, value: string, ...unknown[]])[]) {
    this.#store = store;
    this.#accepted = new Map(values.map(([key, value]) => [key, new Set([value])]));
  }

  accept(key: string, value: string): void {
    this.#accepted.get(key)!.add(value);
  }

  async readAll(): Promise<void> {
    for (const [key, accepted] of this.#accepted) {
      try {
        const value = await this.#store.read(key);
        if (value === undefined || !accepted.has(value)) this.failures.push(`${key} has an unknown value`);
      } catch (error) {
        this.failures.push(`${key}: ${String(error)}`);
      }
      this.readCount++;
    }
  }
}
