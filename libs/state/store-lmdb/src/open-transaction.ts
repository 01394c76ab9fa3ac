import { ABORT } from 'lmdb';
import { assert } from '@env-cli/support';

import type { LmdbEnvironment } from './lmdb-environment.ts';

/** A write transaction that stays open across turns of the event loop. Until it ends, all calls of its opening use it. */
export class OpenTransaction {
  readonly #end: (result: unknown) => void;

  /**
   * lmdb-js ends a synchronous transaction when the promise of its callback resolves. A real promise would do that in a later
   * microtask. This object receives the function that ends the transaction, so that the caller can end it synchronously.
   */
  constructor(environment: LmdbEnvironment) {
    const ends: ((result: unknown) => void)[] = [];
    // oxlint-disable-next-line unicorn/no-thenable -- lmdb-js must take this object for a promise
    environment.transact(() => ({ then: (end: (result: unknown) => void) => void ends.push(end) }));
    assert(ends.length === 1, 'lmdb-js waits for the result of a transaction');
    this.#end = ends[0]!;
  }

  /** Throws if the disk fails or is full. The transaction then has no effect. */
  commit(): void {
    this.#end(undefined);
  }

  abort(): void {
    this.#end(ABORT);
  }
}
