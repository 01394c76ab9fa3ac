import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Index } from '@env-cli/raft';
import type { Hello, HelloRefusal } from '@env-cli/replica';
import { equalBytes, MalformedBytes } from '@env-cli/support';

import { DialedStream } from './dialed-stream.ts';
import { peersService } from './peers-service.ts';
import { decodePart, encodeReply, type SnapshotOffer } from './snapshot-bytes.ts';
import type { SnapshotSink } from './snapshot-receiver.ts';

export interface SnapshotFetchOptions {
  readonly address: string;
  readonly hello: () => Hello;
  readonly credentials: () => ChannelCredentials;
  /** Checks the hello of the other member. */
  readonly refuse: (hello: Hello) => HelloRefusal | null;
  /** The lowest acceptable index of the state. */
  readonly indexMin: Index;
  /** Opens the file for an offered snapshot. Called again only if another snapshot is offered. */
  readonly begin: (offer: SnapshotOffer) => Promise<SnapshotSink>;
  readonly progress: (receivedBytes: number, sizeBytes: number) => void;
  /** If no further data arrives for this number of milliseconds, the stream is closed and opened again. Defaults to 60,000. */
  readonly silenceMsMax?: number;
}

/** The fetch failed. The message is for the operator. */
export class FetchFailed extends Error {
  override readonly name = 'FetchFailed';
  /** The refusal by either member; null if the fetch failed for another reason. */
  readonly refusal: HelloRefusal | null;

  constructor(message: string, refusal: HelloRefusal | null) {
    super(message);
    this.refusal = refusal;
  }
}

const silenceMsMaxDefault = 60_000;

/** Milliseconds within which the other member must copy its state. A slow machine needs over three minutes for 7 GiB, and a state can have 32 GiB. */
const copyMsMax = 60 * 60 * 1000;

/**
 * Number of consecutive attempts without progress. A broken stream continues at the end of the received data. If nothing was ever
 * received, there is no second attempt, because the caller can ask another member.
 */
const triesMax = 5;
const retryMs = 500;

/** Milliseconds within which the other member must close the stream after the transfer. */
const streamEndMsMax = 1_000;

/**
 * Fetches a snapshot from another member and resumes after a broken stream. Rejects with {@link FetchFailed}, or with an error of
 * `begin` or its sink.
 */
export async function fetchSnapshot(options: SnapshotFetchOptions): Promise<SnapshotOffer> {
  let partial: PartialSnapshot | null = null;
  for (let tries = 1; ; tries++) {
    const before = partial?.sink.receivedBytes ?? 0;
    const stream: FetchStream = new FetchStream(options, partial);
    const ended = await stream.ended;
    if (ended.kind === 'whole') return ended.offer;
    partial = stream.partial;
    if (ended.kind === 'failed') throw ended.error;
    if ((partial?.sink.receivedBytes ?? 0) > before) tries = 0;
    if (partial === null || tries >= triesMax) throw new FetchFailed(ended.reason, null);
    await new Promise((resolve) => setTimeout(resolve, retryMs * Math.max(1, tries)));
  }
}

/** A partly received snapshot. */
interface PartialSnapshot {
  readonly offer: SnapshotOffer;
  readonly sink: SnapshotSink;
}

type FetchEnd =
  | { readonly kind: 'whole'; readonly offer: SnapshotOffer }
  | { readonly kind: 'broken'; readonly reason: string }
  | { readonly kind: 'failed'; readonly error: Error };

/** One attempt of a fetch. */
class FetchStream {
  readonly ended: Promise<FetchEnd>;
  partial: PartialSnapshot | null;
  readonly #options: SnapshotFetchOptions;
  readonly #end: (end: FetchEnd) => void;
  readonly #stream: DialedStream;
  #isOffered = false;
  #expectedBytes = 0;
  /** Chunks are written one at a time. The sender's window limits how many wait. */
  #writing: Promise<void> = Promise.resolve();
  #silenceTimer: NodeJS.Timeout | undefined;

  constructor(options: SnapshotFetchOptions, partial: PartialSnapshot | null) {
    this.#options = options;
    this.partial = partial;
    const { promise, resolve } = Promise.withResolvers<FetchEnd>();
    this.ended = promise;
    this.#end = resolve;
    const { address, hello, credentials, refuse, indexMin } = options;
    this.#stream = new DialedStream({
      method: peersService.Fetch,
      address,
      hello: hello(),
      credentials: credentials(),
      refuse,
      onOpen: () => {
        this.#stream.write(encodeReply({ kind: 'want', indexMin }));
        this.#waitForMore(copyMsMax);
      },
      onFrame: (bytes) => this.#take(bytes),
      onClosed: ({ reason, refusal }) => void this.#closed(reason, refusal),
    });
  }

  #take(bytes: Uint8Array): void {
    const part = decodePart(bytes);
    this.#waitForMore();
    if (part.kind === 'unavailable') {
      this.#fail(new FetchFailed(part.problem, null));
    } else if (part.kind === 'offer') {
      if (this.#isOffered) throw new MalformedBytes('a second snapshot in one stream');
      this.#isOffered = true;
      this.#then(() => this.#begin(part.offer));
    } else {
      if (!this.#isOffered || part.offset !== this.#expectedBytes)
        throw new MalformedBytes(`a chunk at byte ${part.offset} of a snapshot instead of byte ${this.#expectedBytes}`);
      this.#expectedBytes += part.bytes.length;
      this.#then(() => this.#write(part.bytes));
    }
  }

  async #begin(offer: SnapshotOffer): Promise<void> {
    const { partial } = this;
    this.partial =
      partial !== null && equalBytes(partial.offer.id, offer.id) ? partial : { offer, sink: await this.#options.begin(offer) };
    this.#expectedBytes = this.partial.sink.receivedBytes;
    this.#reportProgress();
  }

  async #write(bytes: Uint8Array): Promise<void> {
    await this.partial!.sink.append(bytes);
    this.#reportProgress();
  }

  #reportProgress(): void {
    const { offer, sink } = this.partial!;
    const { receivedBytes } = sink;
    this.#options.progress(receivedBytes, offer.sizeBytes);
    if (receivedBytes > offer.sizeBytes) throw new FetchFailed('the other member sent more data than it had announced', null);
    if (!this.#stream.open) return;
    this.#stream.write(encodeReply({ kind: 'have', offset: receivedBytes }));
    if (receivedBytes < offer.sizeBytes) return;
    this.#stream.write(encodeReply({ kind: 'done' }));
    this.#end({ kind: 'whole', offer });
    // The other member closes the stream after it has received this message.
    this.#waitForMore(streamEndMsMax);
  }

  #then(work: () => Promise<void>): void {
    this.#writing = this.#writing.then(work).catch((error: Error) => this.#fail(error));
  }

  #fail(error: Error): void {
    this.#end({ kind: 'failed', error });
    this.#stream.close(error.message);
  }

  async #closed(reason: string, refusal: HelloRefusal | null): Promise<void> {
    clearTimeout(this.#silenceTimer);
    // Finish the pending writes. The next stream continues after them.
    await this.#writing;
    if (refusal === null) this.#end({ kind: 'broken', reason });
    else this.#end({ kind: 'failed', error: new FetchFailed(refusal.message, refusal) });
  }

  #waitForMore(waitMs = this.#options.silenceMsMax ?? silenceMsMaxDefault): void {
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(() => this.#stream.close(`no data was received for ${waitMs} ms`), waitMs);
  }
}
