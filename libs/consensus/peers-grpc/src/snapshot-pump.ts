import type { ByteRateLimiter } from './byte-rate-limiter.ts';
import { encodePart } from './snapshot-bytes.ts';

/** The file of a complete snapshot. */
export interface SnapshotFileSource {
  readonly size: number;
  /** Reads at most `maxBytes` from `offset` on. Returns no bytes at the end. */
  readAt(offset: number, maxBytes: number): Promise<Uint8Array>;
}

export interface SnapshotPumpOptions {
  readonly stream: { readonly open: boolean; write(bytes: Uint8Array): void };
  readonly source: SnapshotFileSource;
  readonly rate: ByteRateLimiter;
  /** Called once if the file cannot be read completely. */
  readonly onProblem: (problem: string) => void;
}

/** Maximum part of the file in one frame. Smaller at a low rate (`ByteRateLimiter.portion`). */
const chunkBytesMax = 512 * 1024;

/** Maximum number of bytes in transit that the receiver has not written. */
const windowBytesMax = 4 * 1024 * 1024;

/** Sends a file on a stream, starting at the receiver's offset. Observes the rate limit and a window of unacknowledged bytes. */
export class SnapshotPump {
  readonly #options: SnapshotPumpOptions;
  #takenBytes = 0;
  #sentBytes = 0;
  #sending = false;
  #stopped = false;

  constructor(options: SnapshotPumpOptions) {
    this.#options = options;
  }

  /** Called when the receiver has written the file up to `offset`. */
  taken(offset: number): void {
    this.#takenBytes = offset;
    this.#sentBytes = Math.max(this.#sentBytes, offset);
    void this.#send();
  }

  stop(): void {
    this.#stopped = true;
  }

  async #send(): Promise<void> {
    if (this.#sending) return;
    this.#sending = true;
    try {
      while (this.#mayGoOn()) await this.#sendChunk();
    } catch (error) {
      this.#problem(`the snapshot file cannot be read: ${(error as Error).message}`);
    } finally {
      this.#sending = false;
    }
  }

  async #sendChunk(): Promise<void> {
    const { source, rate, stream } = this.#options;
    const offset = this.#sentBytes;
    const bytes = await source.readAt(offset, rate.portion(chunkBytesMax));
    if (bytes.length === 0) return this.#problem('the snapshot file has become shorter');
    const waitMs = rate.take(bytes.length);
    if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs));
    if (this.#stopped || !stream.open) return undefined;
    stream.write(encodePart({ kind: 'chunk', offset, bytes }));
    this.#sentBytes = offset + bytes.length;
    return undefined;
  }

  /** True if there is more to send and space in the window. */
  #mayGoOn(): boolean {
    const hasSpace = this.#sentBytes < this.#options.source.size && this.#sentBytes - this.#takenBytes < windowBytesMax;
    return !this.#stopped && this.#options.stream.open && hasSpace;
  }

  #problem(problem: string): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#options.onProblem(problem);
  }
}
