import type { Writable } from 'node:stream';
import { type ChannelCredentials, type Client, type ClientDuplexStream, Metadata, type ServiceError } from '@grpc/grpc-js';
import { pendingLookupOf } from '@env-cli/host-lookup';
import type { Hello, HelloRefusal, Introduction, MemberLocation } from '@env-cli/replica';
import { MalformedBytes } from '@env-cli/support';

import { writeFrame } from './frames.ts';
import { decodeHelloReply, encodeHello } from './hello-bytes.ts';
import { dialedStreamOf, socketOf } from './http2-streams.ts';
import { metadataOf } from './introduction-metadata.ts';
import { withLocation } from './location-metadata.ts';
import { PeerPort } from './peer-port.ts';
import { dialClient, type peersService } from './peers-service.ts';

export interface DialedStreamOptions {
  readonly method: (typeof peersService)['Messages'];
  readonly address: string;
  readonly credentials: ChannelCredentials;
  readonly hello: Hello;
  /** For receivers that may not know this member yet. Defaults to null. */
  readonly introduction?: Introduction | null;
  /** The location of this member. Defaults to none. */
  readonly location?: MemberLocation | undefined;
  /** Checks the hello of the other member. */
  readonly refuse: (hello: Hello) => HelloRefusal | null;
  /** `port` is null if the connection has already closed. */
  readonly onOpen: (hello: Hello, port: PeerPort | null) => void;
  /** Throws {@link MalformedBytes} on a malformed frame, which closes the stream. */
  readonly onFrame: (bytes: Uint8Array) => void;
  /** Called once, for whatever reason the stream closed. */
  readonly onClosed: (closed: StreamClosed) => void;
}

/** Why a stream to another member was closed. */
export interface StreamClosed {
  readonly reason: string;
  /** The refusal by either side, or null. */
  readonly refusal: HelloRefusal | null;
  /** True if the other member was unreachable or closed the connection. This is normal while it starts or stops. */
  readonly isUnreached: boolean;
}

/** Milliseconds within which the other member must reply to the hello. */
const helloMsMax = 3_000;

/** Milliseconds for which {@link DialedStream.end} waits until the other member has read the last frames. */
const endMsMax = 250;

/**
 * A stream to another member on a separate connection. The first message is this member's hello. All later ones are written directly
 * to the HTTP/2 stream, because the layers of grpc-js need more time for a message than Raft does.
 */
export class DialedStream {
  readonly #options: DialedStreamOptions;
  readonly #client: Client;
  readonly #call: ClientDuplexStream<Uint8Array, Uint8Array>;
  readonly #timer: NodeJS.Timeout;
  #state: 'greeting' | 'open' | 'closed' = 'greeting';
  /** The HTTP/2 stream. Null until the stream is open. */
  #frames: Writable | null = null;
  #headers = new Metadata();

  constructor(options: DialedStreamOptions) {
    this.#options = options;
    this.#client = dialClient(options.address, options.credentials);
    const { path, requestSerialize, responseDeserialize } = options.method;
    this.#call = this.#client.makeBidiStreamRequest<Uint8Array, Uint8Array>(
      path,
      requestSerialize,
      responseDeserialize,
      withLocation(metadataOf(options.introduction ?? null), options.location),
    );
    this.#timer = setTimeout(
      () => this.#unreached(pendingLookupOf(options.address) ?? `no reply within ${helloMsMax} ms`),
      helloMsMax,
    );
    this.#call.on('metadata', (metadata: Metadata) => (this.#headers = metadata));
    this.#call.on('data', (bytes: Uint8Array) => this.#take(bytes));
    this.#call.on('error', (error: ServiceError) => this.#unreached(error.details || error.message));
    this.#call.on('end', () => this.#unreached('the other member closed the stream'));
    this.#call.write(encodeHello(options.hello));
  }

  get open(): boolean {
    return this.#state === 'open';
  }

  /** Bytes that were written but not yet passed to the transport. */
  get bufferedBytes(): number {
    return this.#frames?.writableLength ?? 0;
  }

  /** The stream must be open. The caller must not change the bytes afterwards. */
  write(bytes: Uint8Array): void {
    // The HTTP/2 stream can end before the call reports it.
    if (this.#frames?.writable === true) writeFrame(this.#frames, bytes);
  }

  close(reason: string, refusal: HelloRefusal | null = null): void {
    this.#close({ reason, refusal, isUnreached: false });
  }

  /** Like `close`, but the other member has {@link endMsMax} to read the last frames. */
  end(reason: string): void {
    this.#close({ reason, refusal: null, isUnreached: false }, 'delivered');
  }

  #unreached(reason: string): void {
    this.#close({ reason, refusal: null, isUnreached: true });
  }

  #close(closed: StreamClosed, lastFrames: 'delivered' | 'dropped' = 'dropped'): void {
    if (this.#state === 'closed') return;
    const waitsForReader = this.open && lastFrames === 'delivered';
    this.#state = 'closed';
    clearTimeout(this.#timer);
    if (waitsForReader) this.#releaseAfterEnd();
    else this.#release();
    this.#options.onClosed(closed);
  }

  /** A cancellation would drop the frames that still wait in this process. */
  #releaseAfterEnd(): void {
    const timer = setTimeout(() => this.#release(), endMsMax);
    this.#call.once('status', () => {
      clearTimeout(timer);
      this.#release();
    });
    this.#call.end();
  }

  #release(): void {
    this.#call.cancel();
    this.#client.close();
  }

  #take(bytes: Uint8Array): void {
    if (this.#state === 'closed') return;
    try {
      if (this.#state === 'open') this.#options.onFrame(bytes);
      else this.#takeHelloReply(bytes);
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      this.close(`it sent malformed data: ${error.message}`);
    }
  }

  #takeHelloReply(bytes: Uint8Array): void {
    const reply = decodeHelloReply(bytes);
    if ('refusal' in reply) {
      this.close(`refused: ${reply.refusal.message}`, reply.refusal);
      return;
    }
    const refusal = this.#options.refuse(reply.welcome.hello);
    if (refusal !== null) {
      this.close(refusal.message);
      return;
    }
    clearTimeout(this.#timer);
    this.#state = 'open';
    const http2 = dialedStreamOf(this.#call);
    this.#frames = http2;
    const streamSocket = socketOf(http2);
    this.#options.onOpen(reply.welcome.hello, streamSocket && new PeerPort(streamSocket, this.#headers));
  }
}
