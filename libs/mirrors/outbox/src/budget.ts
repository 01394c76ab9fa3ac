import type { OutboxLimits } from './outbox-limits.ts';

/** The slots and the memory that all deliveries of a member share. */
export class Budget {
  readonly #limits: OutboxLimits;
  #deliveries = 0;
  #starting = 0;
  #valueBytes = 0;
  /** The size of the largest environment so far, in bytes. Each delivery that reads its environment reserves it. */
  #largestBytes = 0;

  constructor(limits: OutboxLimits) {
    this.#limits = limits;
  }

  /** Whether another delivery can start. */
  get free(): boolean {
    return (
      this.#deliveries < this.#limits.deliveriesMax &&
      this.#starting < this.#limits.startsMax &&
      this.#valueBytes + this.#starting * this.#largestBytes < this.#limits.valueBytesMax
    );
  }

  get deliveries(): number {
    return this.#deliveries;
  }

  get valueBytes(): number {
    return this.#valueBytes;
  }

  /** Counts a delivery that starts to read its environment. */
  begin(): void {
    this.#deliveries++;
    this.#starting++;
  }

  /** Counts the values that a delivery has read, in bytes. 0 if the delivery has nothing to do. */
  read(valueBytes: number): void {
    this.#starting--;
    this.#valueBytes += valueBytes;
    this.#largestBytes = Math.max(this.#largestBytes, valueBytes);
  }

  release(valueBytes: number): void {
    this.#valueBytes -= valueBytes;
  }

  end(): void {
    this.#deliveries--;
  }
}
