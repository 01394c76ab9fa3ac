/** The time without a load after which the buffer is emptied. Until then, another load can use the same pages of the table. */
export const idleMs = 30_000;
/** Added bytes that count as a load. The markers of single writes must not delay the drain for ever. */
const loadBytesMin = 2 ** 20;
/** Larger steps would slow down reads on a small machine, and enlarge the file during a backup. */
const stepBytes = 64 * 1024;

/** Decides when the write buffer is emptied, which makes reads a little faster and frees its pages. */
export class IdleDrain {
  #loadEndedMs: number | null = null;
  #addedBytesAtLoad = 0;

  /** The bytes to drain now. `buffer.bytes` is null if the size is unknown. */
  dueBytes(nowMs: number, buffer: { readonly bytes: number | null; readonly addedBytes: number }): number {
    if (this.#loadEndedMs === null || buffer.addedBytes - this.#addedBytesAtLoad >= loadBytesMin) {
      this.#loadEndedMs = nowMs;
      this.#addedBytesAtLoad = buffer.addedBytes;
    }
    return buffer.bytes !== 0 && nowMs - this.#loadEndedMs >= idleMs ? stepBytes : 0;
  }
}
