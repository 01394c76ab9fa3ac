/** Shows the apply thread that the API thread reads the state. It is shared memory, because a message would wake the thread. */
export class ReadSignal {
  /** Pass this to the constructor on the other thread. */
  readonly memory: SharedArrayBuffer;
  readonly #flag: Int32Array;

  constructor(memory = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#flag = new Int32Array(memory);
  }

  set(): void {
    Atomics.store(this.#flag, 0, 1);
  }

  /** Returns true if the signal was set since the last call. */
  take(): boolean {
    return Atomics.exchange(this.#flag, 0, 0) === 1;
  }
}
