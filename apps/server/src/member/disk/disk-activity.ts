/** The disk operations that a member needs for its progress. At most one of each kind runs at a time. */
export const diskOperations = ['log', 'commit', 'checkpoint'] as const;

export type DiskOperation = (typeof diskOperations)[number];

/** An operation that has not ended. */
export interface RunningOperation {
  /** Differs from the id of the previous operation of this kind. */
  readonly id: number;
  readonly bytes: number;
}

/** The position of the id of each kind, which is 0 between two operations. The size in KiB follows it. */
const positions = { log: 0, commit: 2, checkpoint: 4 } as const satisfies Record<DiskOperation, number>;
const idMax = 2 ** 30;

/** Shows the API thread the disk operations of the other threads. It is shared memory, because a blocked thread sends no message. */
export class DiskActivity {
  /** Pass this to the constructor on the other threads. */
  readonly memory: SharedArrayBuffer;
  readonly #words: Uint32Array;
  #lastId = 0;

  constructor(memory = new SharedArrayBuffer(2 * diskOperations.length * Uint32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#words = new Uint32Array(memory);
  }

  /** Also ends the previous operation of this kind. Only an operation that can be large needs `bytes`. */
  begin(operation: DiskOperation, bytes = 0): void {
    this.#lastId = (this.#lastId % idMax) + 1;
    Atomics.store(this.#words, positions[operation] + 1, bytes / 1024);
    Atomics.store(this.#words, positions[operation], this.#lastId);
  }

  end(operation: DiskOperation): void {
    Atomics.store(this.#words, positions[operation], 0);
  }

  running(operation: DiskOperation): RunningOperation | null {
    const id = Atomics.load(this.#words, positions[operation]);
    return id === 0 ? null : { id, bytes: Atomics.load(this.#words, positions[operation] + 1) * 1024 };
  }
}
