import type { MemberId } from '@env-cli/raft';
import { MalformedBytes } from '@env-cli/support';

import type { AcceptedStream } from './accepted-stream.ts';
import { decodePart, encodeReply, type SnapshotOffer } from './snapshot-bytes.ts';

/** The file to which a snapshot is written. */
export interface SnapshotSink {
  /** Bytes that are already in the file, for example from an earlier stream. */
  readonly receivedBytes: number;
  append(bytes: Uint8Array): Promise<void>;
}

/** Handles snapshots from other members. */
export interface SnapshotHost {
  /** Rejects if there is no disk space. */
  snapshotOffered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotSink>;
  /**
   * Called when the snapshot is complete. Resolves to null if it was installed or is not needed, else to a description of the
   * problem.
   */
  snapshotReceived(from: MemberId, offer: SnapshotOffer): Promise<string | null>;
}

/** Receives a snapshot on one stream, one chunk at a time. */
export class SnapshotReceiver {
  readonly #stream: AcceptedStream;
  readonly #host: SnapshotHost;
  #offer: SnapshotOffer | null = null;
  #sink: SnapshotSink | null = null;
  /** Chunks are written one at a time. The sender's window limits how many wait. */
  #writing: Promise<void> = Promise.resolve();
  #expectedBytes = 0;
  #closed = false;

  constructor(stream: AcceptedStream, host: SnapshotHost) {
    this.#stream = stream;
    this.#host = host;
  }

  /** Throws {@link MalformedBytes} on an unexpected message. */
  take(bytes: Uint8Array): void {
    const part = decodePart(bytes);
    if (part.kind === 'offer') {
      if (this.#offer !== null) throw new MalformedBytes('a second snapshot in one stream');
      this.#offer = part.offer;
      this.#then(() => this.#begin(part.offer));
      return;
    }
    if (part.kind === 'unavailable') throw new MalformedBytes('an unexpected report that no snapshot is available');
    if (this.#offer === null || part.offset !== this.#expectedBytes) {
      throw new MalformedBytes(`a chunk at byte ${part.offset} of a snapshot instead of byte ${this.#expectedBytes}`);
    }
    this.#expectedBytes += part.bytes.length;
    if (this.#expectedBytes > this.#offer.sizeBytes) throw new MalformedBytes('a snapshot that is longer than announced');
    this.#then(() => this.#write(part.bytes));
  }

  /** Called when the stream has ended. Waiting chunks are discarded, because the next stream continues after the written ones. */
  close(): void {
    this.#closed = true;
  }

  async #begin(offer: SnapshotOffer): Promise<void> {
    this.#sink = await this.#host.snapshotOffered(this.#stream.memberId as MemberId, offer);
    this.#expectedBytes = this.#sink.receivedBytes;
    this.#stream.write(encodeReply({ kind: 'have', offset: this.#sink.receivedBytes }));
    await this.#finishIfComplete();
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const sink = this.#sink;
    if (sink === null || this.#closed) return;
    await sink.append(bytes);
    this.#stream.write(encodeReply({ kind: 'have', offset: sink.receivedBytes }));
    await this.#finishIfComplete();
  }

  async #finishIfComplete(): Promise<void> {
    if (this.#offer === null || this.#sink?.receivedBytes !== this.#offer.sizeBytes) return;
    const problem = await this.#host.snapshotReceived(this.#stream.memberId as MemberId, this.#offer);
    this.#stream.write(encodeReply(problem === null ? { kind: 'done' } : { kind: 'refused', problem }));
  }

  #then(work: () => Promise<void>): void {
    this.#writing = this.#writing.then(work).catch((error: unknown) => {
      this.#stream.write(encodeReply({ kind: 'refused', problem: (error as Error).message }));
      this.#stream.close();
    });
  }
}
