import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Hello, HelloRefusal, Introduction } from '@env-cli/replica';
import { MalformedBytes } from '@env-cli/support';

import { DialedStream } from './dialed-stream.ts';
import type { ByteRateLimiter } from './byte-rate-limiter.ts';
import { peersService } from './peers-service.ts';
import { decodeReply, encodePart, type SnapshotOffer } from './snapshot-bytes.ts';
import { SnapshotPump, type SnapshotFileSource } from './snapshot-pump.ts';

export interface SnapshotSenderOptions {
  readonly address: string;
  readonly hello: () => Hello;
  readonly introduction: () => Introduction | null;
  readonly credentials: () => ChannelCredentials;
  readonly refuse: (hello: Hello) => HelloRefusal | null;
  readonly offer: SnapshotOffer;
  readonly source: SnapshotFileSource;
  /** Limits the rate of all outgoing snapshots together, which leaves network and disk capacity for the log. */
  readonly rate: ByteRateLimiter;
  /** Milliseconds without progress at the receiver after which the transfer is aborted. */
  readonly silenceMsMax: number;
  /** Called once; null if the receiver installed the snapshot or did not need it. */
  readonly done: (problem: string | null) => void;
}

/** Maximum number of consecutive attempts without progress. A new stream continues at the receiver's offset. */
const triesMax = 5;
const retryMs = 500;

/** Milliseconds within which the receiver must install the snapshot. Ten million environments take minutes. */
const installMsMax = 30 * 60 * 1000;

/** Sends a snapshot to one member on a separate connection, at a limited rate. Resumes after a broken stream. */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  #stream: DialedStream | null = null;
  #tries = 0;
  #pump: SnapshotPump | null = null;
  /** On the current stream. */
  #takenBytes = 0;
  /** On any stream. Repeated data is not progress. */
  #takenBytesMax = -1;
  #ended = false;
  #timer: NodeJS.Timeout | null = null;
  /**
   * The sender keeps its log from this snapshot on until the receiver has installed it. A receiver whose disk hangs still
   * responds to pings. Without this timer, the log would fill the sender's disk.
   */
  #silenceTimer: NodeJS.Timeout | undefined;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
    this.#waitFor(options.silenceMsMax);
    this.#dial();
  }

  /** Aborts the transfer. `done` is not called. */
  cancel(): void {
    this.#ended = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    clearTimeout(this.#silenceTimer);
    this.#pump?.stop();
    this.#stream?.close('the snapshot is no longer needed');
  }

  #dial(): void {
    this.#tries++;
    const { address, hello, introduction, credentials, refuse, offer, source, rate } = this.#options;
    const stream = new DialedStream({
      method: peersService.Snapshot,
      address,
      hello: hello(),
      introduction: introduction(),
      credentials: credentials(),
      refuse,
      onOpen: () => stream.write(encodePart({ kind: 'offer', offer })),
      onFrame: (bytes) => this.#replied(bytes),
      onClosed: ({ reason }) => this.#streamClosed(reason),
    });
    this.#stream = stream;
    this.#pump = new SnapshotPump({ stream, source, rate, onProblem: (problem) => this.#end(problem) });
  }

  #replied(bytes: Uint8Array): void {
    const reply = decodeReply(bytes);
    switch (reply.kind) {
      case 'done':
        return this.#end(null);
      case 'refused':
        return this.#end(reply.problem);
      case 'have':
        if (reply.offset > this.#options.source.size) return this.#end('an acknowledgement of more data than the snapshot has');
        if (reply.offset > this.#takenBytesMax) {
          this.#takenBytesMax = reply.offset;
          this.#tries = 1;
        }
        if (reply.offset > this.#takenBytes)
          this.#waitFor(reply.offset === this.#options.source.size ? installMsMax : this.#options.silenceMsMax);
        this.#takenBytes = reply.offset;
        return this.#pump?.taken(reply.offset);
      case 'want':
        throw new MalformedBytes('a request for a snapshot that is already being sent');
    }
  }

  #streamClosed(reason: string): void {
    this.#stream = null;
    this.#pump?.stop();
    if (this.#ended) return;
    if (this.#tries >= triesMax) {
      this.#end(reason);
      return;
    }
    this.#takenBytes = 0;
    this.#timer = setTimeout(() => this.#dial(), retryMs * this.#tries);
  }

  #waitFor(milliseconds: number): void {
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(() => this.#end(`the receiver has made no progress for ${milliseconds} ms`), milliseconds);
  }

  #end(problem: string | null): undefined {
    if (this.#ended) return;
    this.cancel();
    this.#options.done(problem);
  }
}
