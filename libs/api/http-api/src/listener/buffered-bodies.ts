import { tooBusy } from '../failure.ts';
import { limits } from '../limits.ts';

/** Counts the bodies in memory, in total and for each client. */
export class BufferedBodies {
  bytes = 0;
  /** The bodies of callers that had not proved an identity yet. They are not part of {@link bytes}. */
  unprovenBytes = 0;
  readonly #byClient = new Map<string, number>();

  /** Throws TOO_BUSY if the client cannot add these bytes. */
  requireSpace(client: string, bytes: number, isLarge: boolean): void {
    const max = isLarge ? limits.largeBufferedBytesMax : limits.bufferedBytesMax;
    if (this.bytes + bytes <= max) return;
    const isLight = (this.#byClient.get(client) ?? 0) + bytes <= limits.bodyBytesMax;
    if (!isLight || this.bytes + bytes > max + limits.reserveBytes)
      throw tooBusy(`the bodies of open HTTP requests exceed ${max} bytes`);
  }

  /** A negative number releases bytes. */
  add(client: string, bytes: number): void {
    this.bytes += bytes;
    const own = (this.#byClient.get(client) ?? 0) + bytes;
    if (own === 0) this.#byClient.delete(client);
    else this.#byClient.set(client, own);
  }
}
