import type { DeliverySnapshot } from './ports.ts';

interface PendingRead {
  readonly environment: string;
  readonly resolve: (snapshot: DeliverySnapshot) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Reads the environments of one mirror. Requests that arrive during a read share the next one, because most of the cost of a
 * strong read does not depend on the number of environments.
 */
export class SnapshotQueue {
  readonly #read: (environments: readonly string[]) => Promise<readonly DeliverySnapshot[]>;
  #pending: PendingRead[] = [];
  #isReading = false;

  /** `read` returns the snapshots of the first environments, at least one. */
  constructor(read: (environments: readonly string[]) => Promise<readonly DeliverySnapshot[]>) {
    this.#read = read;
  }

  /** Everything about one environment. Rejects if the state could not be read. */
  snapshot(environment: string): Promise<DeliverySnapshot> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ environment, resolve, reject });
      if (!this.#isReading) void this.#readPending();
    });
  }

  async #readPending(): Promise<void> {
    this.#isReading = true;
    // All requests of this turn share the read.
    await Promise.resolve();
    while (this.#pending.length > 0) {
      const batch = this.#pending;
      this.#pending = [];
      try {
        const snapshots = await this.#read(batch.map(({ environment }) => environment));
        for (const [place, snapshot] of snapshots.entries()) batch[place]!.resolve(snapshot);
        this.#pending.unshift(...batch.slice(snapshots.length));
      } catch {
        // An environment that cannot be read must not hold up the others.
        await Promise.all(batch.map((one) => this.#readAlone(one)));
      }
    }
    this.#isReading = false;
  }

  async #readAlone({ environment, resolve, reject }: PendingRead): Promise<void> {
    try {
      const [snapshot] = await this.#read([environment]);
      resolve(snapshot!);
    } catch (error) {
      reject(error);
    }
  }
}
