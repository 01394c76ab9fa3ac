import { create } from '@bufbuild/protobuf';
import { furtherStartsMax, type WatchRequest, WatchRequestSchema, type WatchStart } from '@env-cli/wire';

/** Writes one message, and calls `done` when the connection has taken it. */
type WriteRequest = (request: WatchRequest, done: () => void) => void;

/**
 * Sends the requests of a watch stream in their order. grpc-js writes each message separately to the socket, which costs more than
 * the start of a watch. Starts that wait for an earlier message therefore share the next one.
 */
export class WatchRequests {
  readonly #write: WriteRequest;
  /** A null start is a cancel. */
  #waiting: { readonly id: bigint; readonly start: WatchStart | null }[] = [];
  #isWriting = false;

  constructor(write: WriteRequest) {
    this.#write = write;
  }

  start(id: bigint, start: WatchStart): void {
    this.#waiting.push({ id, start });
    if (!this.#isWriting) this.#writeNext();
  }

  cancel(id: bigint): void {
    this.#waiting.push({ id, start: null });
    if (!this.#isWriting) this.#writeNext();
  }

  /** Drops the waiting requests. */
  clear(): void {
    this.#waiting = [];
  }

  #writeNext(): void {
    const first = this.#waiting.shift();
    this.#isWriting = first !== undefined;
    if (first === undefined) return;
    const { id: watchId, start } = first;
    const request =
      start === null
        ? create(WatchRequestSchema, { watchId, action: { case: 'cancel', value: {} } })
        : create(WatchRequestSchema, {
            watchId,
            action: { case: 'start', value: start },
            furtherStarts: this.#takeStartsAfter(watchId),
          });
    this.#write(request, () => this.#writeNext());
  }

  #takeStartsAfter(watchId: bigint): WatchStart[] {
    const starts: WatchStart[] = [];
    for (const { id, start } of this.#waiting) {
      if (start === null || id !== watchId + BigInt(starts.length + 1) || starts.length === furtherStartsMax) break;
      starts.push(start);
    }
    this.#waiting.splice(0, starts.length);
    return starts;
  }
}
