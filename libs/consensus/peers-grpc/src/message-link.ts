import type { MemberId, PeerMessage } from '@env-cli/raft';
import { detectStop, type DiskClaims, type Hello } from '@env-cli/replica';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { CommitNotices, withoutRepeatedNotices } from './commit-notices.ts';
import { readConsumptionReport } from './consumption-reporter.ts';
import { Link, type LinkOptions } from './link.ts';
import { appendBytes, wireBytesOf, writePeerMessage } from './peer-message.ts';
import type { PeerPort } from './peer-port.ts';
import { peersService } from './peers-service.ts';

/**
 * Maximum number of unconsumed bytes in transit to one member. Further messages are dropped: they would only wait in memory for a
 * slow or failed member, and Raft repeats those that are still needed. Larger than the core's window for appends (8 MiB).
 */
const unconsumedBytesMax = 16 * 1024 * 1024;

/** Messages are added to a frame until it has this size. */
const frameBytesWanted = 1024 * 1024;

/** A larger append has a frame of its own. Its encoding then serves all members without a copy. */
const sharedAppendBytesMax = 4096;

/** Milliseconds without any consumed data after which the link reconnects, because the connection may be half open. */
const silenceMsMax = 4_000;

export interface MessageLinkOptions extends Omit<LinkOptions, 'method' | 'onFrame' | 'onBroken'> {
  readonly memberId: MemberId;
  /** Called when messages were lost. */
  readonly onUnreachable: (to: MemberId) => void;
  /** Whether the stream of messages from the member to this one is open. */
  readonly isReceiving: () => boolean;
  /** Called when the process of the member has stopped. */
  readonly onStopped: () => void;
  /** Called with the claims of the member that sent `hello` about its disk. */
  readonly onDiskClaims: (hello: Hello, diskClaims: DiskClaims) => void;
}

/** Sends messages to one member. */
export class MessageLink {
  readonly #options: MessageLinkOptions;
  readonly #link: Link;
  readonly #writer = new ByteWriter(16 * 1024);
  readonly #notices = new CommitNotices(() => this.flush());
  /** The hello received on the current or last stream. */
  #hello: Hello | null = null;
  /** The address of that stream. */
  #port: PeerPort | null = null;
  #waiting: PeerMessage[] = [];
  #sentBytes = 0;
  #consumedBytes = 0;
  /** Whether data was consumed since the last check, and the time of the last progress. */
  #hasProgress = true;
  #progressMs = 0;
  /** Set after a slow member was reported, so that it is not reported for each message. */
  #full = false;
  #droppedMessages = 0;

  constructor(options: MessageLinkOptions) {
    this.#options = options;
    this.#link = new Link({
      ...options,
      method: peersService.Messages,
      onOpen: (hello, port) => {
        this.#port?.cancelProbe();
        this.#port = port;
        this.#hello = hello;
        this.#notices.setAwaited(true);
        this.#sentBytes = 0;
        this.#consumedBytes = 0;
        this.#full = false;
        this.#hasProgress = true;
        options.onOpen(hello, port);
      },
      onFrame: (bytes) => this.#consumed(bytes),
      onBroken: () => {
        this.#droppedMessages += this.#waiting.length;
        this.#waiting = [];
        options.onUnreachable(options.memberId);
        this.streamClosed();
      },
    });
  }

  get address(): string {
    return this.#link.address;
  }

  get open(): boolean {
    return this.#link.open;
  }

  /** See {@link Link.redial}. */
  redial(): void {
    this.#link.redial();
  }

  get droppedMessages(): number {
    return this.#droppedMessages;
  }

  send(message: PeerMessage): void {
    if (this.#link.open) this.#waiting.push(message);
    else this.#droppedMessages++;
  }

  flush(): void {
    if (this.#waiting.length === 0 || this.#notices.delays(this.#waiting)) return;
    const messages = withoutRepeatedNotices(this.#waiting);
    this.#waiting = [];
    for (const message of messages) {
      if (message.kind === 'append' && (messages.length === 1 || wireBytesOf(message) > sharedAppendBytesMax)) {
        this.#writeCollected();
        this.#write(appendBytes(message));
        continue;
      }
      writePeerMessage(this.#writer, message);
      if (this.#writer.length >= frameBytesWanted) this.#writeCollected();
    }
    this.#writeCollected();
  }

  /** Called periodically. Detects a connection that accepts data without any reports, and a member that is no longer trusted. */
  check(nowMs: number): void {
    this.#link.checkSecurity();
    if (this.#hasProgress || !this.#link.open || this.#sentBytes === this.#consumedBytes) {
      this.#hasProgress = false;
      this.#progressMs = nowMs;
    } else if (nowMs - this.#progressMs > silenceMsMax) {
      this.#link.break(`the other member has received no data for ${silenceMsMax} ms`);
    }
  }

  /** Called when a stream of messages to or from the member has closed. Checks whether its process has stopped. */
  streamClosed(): void {
    const port = this.#port;
    if (port === null) return;
    detectStop({
      mayHaveProxy: port.mayHaveProxy,
      isConnected: () => this.open || this.#options.isReceiving(),
      probe: (done) => port.probe(done),
      stopped: this.#options.onStopped,
    });
  }

  close(): void {
    this.#port?.cancelProbe();
    this.#notices.close();
    this.#link.close();
  }

  #writeCollected(): void {
    if (this.#writer.length > 0) this.#write(this.#writer.take());
  }

  #write(frame: Uint8Array): void {
    // Measure the silence from the first unconsumed byte.
    if (this.#sentBytes === this.#consumedBytes) this.#hasProgress = true;
    if (this.#sentBytes - this.#consumedBytes + frame.length > unconsumedBytesMax) {
      this.#droppedMessages++;
      if (!this.#full) this.#options.onUnreachable(this.#options.memberId);
      this.#full = true;
      return;
    }
    this.#sentBytes += frame.length;
    this.#link.write(frame);
  }

  #consumed(bytes: Uint8Array): void {
    const { consumedBytes: consumed, diskClaims, awaitsCommits } = readConsumptionReport(new ByteReader(bytes));
    this.#notices.setAwaited(awaitsCommits);
    if (this.#hello !== null) this.#options.onDiskClaims(this.#hello, diskClaims);
    // Ignore reports of more bytes than were sent, or of fewer than in the last report.
    if (consumed <= this.#consumedBytes || consumed > this.#sentBytes) return;
    this.#consumedBytes = consumed;
    this.#hasProgress = true;
    this.#full = false;
  }
}
