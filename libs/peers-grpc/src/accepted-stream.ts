import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import type { Hello, HelloRefusal } from '@env-cli/replica';
import { MalformedBytes } from '@env-cli/support';

import type { DirectAcceptor, DirectOffer } from './direct-acceptor.ts';
import { fingerprintOf, keepAliveMs, ticketKey } from './direct-protocol.ts';
import { FrameReader } from './frames.ts';
import { decodeHello, encodeHelloReply } from './hello-bytes.ts';
import { acceptedStreamOf, socketOf } from './http2-streams.ts';
import { sourcePortKey } from './peer-port.ts';

/** This member's hello, or the reason why the caller was refused. */
export type HelloDecision = { readonly hello: Hello } | { readonly refusal: HelloRefusal };

export interface AcceptedStreamOptions {
  readonly call: ServerDuplexStream<Uint8Array, Uint8Array>;
  /** If set, the caller can send its frames on a direct connection. */
  readonly direct?: DirectAcceptor;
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

/** Number of checks without data after which a direct connection counts as lost. A pause of this process counts as one check. */
const silentChecksMax = 3;

/**
 * A stream that another member opened. The first message is its hello. All later ones are read directly from the HTTP/2 stream, which
 * is possible because the caller sends none before the reply.
 */
export class AcceptedStream {
  readonly #options: AcceptedStreamOptions;
  /** Limits the time for the hello, and later checks the direct connection. */
  #timer: NodeJS.Timeout;
  #state: 'greeting' | 'open' | 'closed' = 'greeting';
  #offer: DirectOffer | null = null;
  #directSocket: Socket | null = null;
  /** Whether the caller has announced that its frames continue on the direct connection. */
  #isDirect = false;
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
    this.#offer?.withdraw();
    this.#directSocket?.destroy();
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
    this.#offerDirect();
    this.write(encodeHelloReply({ welcome: { hello: decision.hello, firstEntry: new Uint8Array() } }));
    this.#readFrames(acceptedStreamOf(this.#options.call).removeAllListeners('data'), (frame) => this.#takeStreamFrame(frame));
    this.#options.onOpen(this, hello);
  }

  #offerDirect(): void {
    const { call, direct } = this.#options;
    const streamSocket = socketOf(acceptedStreamOf(call));
    if (direct === undefined || streamSocket === null) return;
    this.#offer = direct.offer(fingerprintOf(streamSocket), (socket) => {
      this.#directSocket = socket;
      // A caller that gives up before its announcement continues on the stream.
      socket.on('close', () => (this.#isDirect ? this.close() : (this.#directSocket = null)));
    });
    const metadata = new Metadata();
    metadata.set(ticketKey, this.#offer.ticket);
    metadata.set(sourcePortKey, String(streamSocket.remotePort));
    call.sendMetadata(metadata);
  }

  #takeStreamFrame(frame: Uint8Array): void {
    if (this.#isDirect) throw new MalformedBytes('a message on the stream after the change to a direct connection');
    if (frame.length > 0 || this.#offer === null) this.#options.onFrame(this, frame);
    else if (this.#directSocket === null) this.close();
    else {
      // The direct connection was not read until now, so the frames keep their order.
      this.#isDirect = true;
      this.#readFrames(this.#directSocket, (directFrame) => this.#options.onFrame(this, directFrame));
      this.#closeIfSilent(this.#directSocket);
    }
  }

  #closeIfSilent(socket: Socket): void {
    let bytesRead = 0;
    let silentChecks = 0;
    this.#timer = setInterval(() => {
      silentChecks = socket.bytesRead === bytesRead ? silentChecks + 1 : 0;
      bytesRead = socket.bytesRead;
      if (silentChecks >= silentChecksMax) this.close();
    }, keepAliveMs);
  }

  #readFrames(source: Readable, onFrame: (frame: Uint8Array) => void): void {
    const frames = new FrameReader((frame) => {
      if (this.open) onFrame(frame);
    });
    source.on('data', (chunk: Uint8Array) => this.#take(() => frames.add(chunk))).resume();
  }
}
