import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Hello, Introduction } from '@env-cli/replica';

import { DialedStream, type DialedStreamOptions, type StreamClosed } from './dialed-stream.ts';

export interface LinkOptions extends Pick<
  DialedStreamOptions,
  'method' | 'address' | 'location' | 'refuse' | 'onOpen' | 'onFrame'
> {
  /** Called for each attempt, because the content of the hello changes. */
  readonly hello: () => Hello;
  readonly introduction?: () => Introduction | null;
  /** Called for each attempt, because certificates change. */
  readonly credentials: () => ChannelCredentials;
  /** Why a connection that was opened with these credentials is no longer trusted; null if it is. */
  readonly untrustedReason: (dialed: ChannelCredentials) => string | null;
  /** Called when an open stream was closed. Data in transit may be lost. */
  readonly onBroken: () => void;
  readonly onFailed: (closed: StreamClosed) => void;
  /** 0 inclusive to 1 exclusive. */
  readonly random: () => number;
}

const backoffMsMin = 50;
const backoffMsMax = 1_000;

/** A stream to one member that reconnects after each failure, with exponential backoff and jitter. */
export class Link {
  readonly #options: LinkOptions;
  #stream: DialedStream | null = null;
  #credentials: ChannelCredentials | null = null;
  #retry: NodeJS.Timeout | null = null;
  #backoffMs = backoffMsMin;
  #closed = false;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#dial();
  }

  get address(): string {
    return this.#options.address;
  }

  get open(): boolean {
    return this.#stream?.open === true;
  }

  /** Bytes that wait in this process; null while the stream is not open. */
  get bufferedBytes(): number | null {
    return this.#stream?.open === true ? this.#stream.bufferedBytes : null;
  }

  /** Returns false if the stream is not open. */
  write(bytes: Uint8Array): boolean {
    if (this.#stream?.open !== true) return false;
    this.#stream.write(bytes);
    return true;
  }

  /** Closes the stream. The link then reconnects. */
  break(reason: string): void {
    this.#stream?.close(reason);
  }

  /** Called when the other member is known to be reachable. Reconnects immediately if an attempt is scheduled. */
  redial(): void {
    if (this.#retry === null || this.#closed) return;
    clearTimeout(this.#retry);
    this.#dial();
  }

  /** Called periodically. Closes the stream if the other member's certificate is no longer valid. */
  checkSecurity(): void {
    const untrustedReason = this.#credentials === null ? null : this.#options.untrustedReason(this.#credentials);
    if (untrustedReason !== null) this.break(untrustedReason);
  }

  close(): void {
    this.#closed = true;
    if (this.#retry !== null) clearTimeout(this.#retry);
    this.#stream?.end('this member closed the connection');
  }

  #dial(): void {
    this.#retry = null;
    let opened = false;
    const { method, address, hello, introduction, credentials, refuse, onOpen, onFrame, onBroken, onFailed } = this.#options;
    this.#credentials = credentials();
    this.#stream = new DialedStream({
      method,
      address,
      hello: hello(),
      location: this.#options.location,
      introduction: introduction?.() ?? null,
      credentials: this.#credentials,
      refuse,
      onOpen: (peerHello, port) => {
        opened = true;
        this.#backoffMs = backoffMsMin;
        onOpen(peerHello, port);
      },
      onFrame,
      onClosed: (closed) => {
        this.#stream = null;
        if (this.#closed) return;
        this.#redialLater();
        if (opened) onBroken();
        onFailed(closed);
      },
    });
  }

  #redialLater(): void {
    const waitMs = this.#backoffMs * (0.5 + this.#options.random() / 2);
    this.#backoffMs = Math.min(backoffMsMax, this.#backoffMs * 2);
    this.#retry = setTimeout(() => this.#dial(), waitMs);
  }
}
