import type { Readable } from 'node:stream';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import type { Hello, HelloRefusal } from '@env-cli/replica';
import { MalformedBytes } from '@env-cli/support';

import { FrameReader } from './frames.ts';
import { decodeHello, encodeHelloReply } from './hello-bytes.ts';
import { acceptedStreamOf, socketOf } from './http2-streams.ts';
import { sourcePortHeaders } from './peer-port.ts';

/** This member's hello, or the reason why the caller was refused. */
export type HelloDecision = { readonly hello: Hello } | { readonly refusal: HelloRefusal };

export interface AcceptedStreamOptions {
  readonly call: ServerDuplexStream<Uint8Array, Uint8Array>;
  /** Checks the caller's hello. */
  readonly checkHello: (hello: Hello) => HelloDecision;
  readonly onOpen: (stream: AcceptedStream, hello: Hello) => void;
  /** Throws {@link MalformedBytes} on a malformed frame, which closes the stream. */
  readonly onFrame: (stream: AcceptedStream, bytes: Uint8Array) => void;
  /** Called once, and only if `onOpen` was called. */
  readonly onClosed: (stream: AcceptedStream) => void;
  /** Reports an event to the operator. */
  readonly report: (message: string) => void;
}

/** Milliseconds within which a caller must send its hello. */
const helloMsMax = 3_000;

/**
 * A stream that another member opened. The first message is its hello. All later ones are read directly from the HTTP/2 stream, which
 * is possible because the caller sends none before the reply.
 */
export class AcceptedStream {
  readonly #options: AcceptedStreamOptions;
  /** Limits the time for the hello. */
  readonly #timer: NodeJS.Timeout;
  #state: 'greeting' | 'open' | 'closed' = 'greeting';
  /** The member id of the caller; 0 before its hello arrived. */
  memberId = 0;

  static accept(options: AcceptedStreamOptions): AcceptedStream {
    return new AcceptedStream(options);
  }

  private constructor(options: AcceptedStreamOptions) {
    this.#options = options;
    const { call } = options;
    this.#timer = setTimeout(() => this.close(), helloMsMax);
    call.on('data', (bytes: Uint8Array) => this.#take(() => this.#takeHello(bytes)));
    call.on('error', () => this.close());
    call.on('end', () => this.close());
    call.on('cancelled', () => this.close());
  }

  get open(): boolean {
    return this.#state === 'open';
  }

  write(bytes: Uint8Array): void {
    if (this.#state !== 'closed') this.#options.call.write(bytes);
  }

  close(): void {
    if (this.#state === 'closed') return;
    const opened = this.#state === 'open';
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#options.call.end();
    if (opened) this.#options.onClosed(this);
  }

  /** Closes the stream if `read` finds malformed data. */
  #take(read: () => void): void {
    if (this.#state === 'closed') return;
    try {
      read();
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      const who = this.memberId === 0 ? this.#options.call.getPeer() : `member ${this.memberId}`;
      this.#options.report(`${who} sent malformed data (${error.message}). Its stream was closed`);
      this.close();
    }
  }

  #takeHello(bytes: Uint8Array): void {
    if (this.#state === 'open') throw new MalformedBytes('a message before the reply to its hello');
    const hello = decodeHello(bytes);
    const decision = this.#options.checkHello(hello);
    if ('refusal' in decision) {
      // During a bootstrap, members refuse each other until they are ready. This needs no action.
      if (decision.refusal.code !== 'not-formed') {
        this.#options.report(`${this.#options.call.getPeer()} was refused: ${decision.refusal.message}`);
      }
      this.write(encodeHelloReply(decision));
      this.close();
      return;
    }
    clearTimeout(this.#timer);
    this.memberId = hello.memberId;
    this.#state = 'open';
    const http2 = acceptedStreamOf(this.#options.call);
    const socket = socketOf(http2);
    if (socket !== null) this.#options.call.sendMetadata(sourcePortHeaders(socket));
    this.write(encodeHelloReply({ welcome: { hello: decision.hello, firstEntry: new Uint8Array() } }));
    this.#readFrames(http2.removeAllListeners('data'));
    this.#options.onOpen(this, hello);
  }

  #readFrames(source: Readable): void {
    const frames = new FrameReader((frame) => {
      if (this.open) this.#options.onFrame(this, frame);
    });
    source.on('data', (chunk: Uint8Array) => this.#take(() => frames.add(chunk))).resume();
  }
}
