import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';

import type { Status } from '@env-cli/wire';
import { status, type StatusObject } from '@grpc/grpc-js';

import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { CallMetadata } from '../../calls/admission/call-context.ts';
import type { UnaryCall } from '../../calls/transport-calls.ts';
import { ConnectionCall } from './connection-call.ts';
import { grpcStatusOf } from './grpc-status.ts';

/** Length of the compression flag and of the message length, which precede each message. */
const prefixBytes = 5;

/** Like those of grpc-js, so that clients see no difference. */
const responseHeaders = {
  ':status': 200,
  'content-type': 'application/grpc+proto',
  'grpc-accept-encoding': 'identity,deflate,gzip',
  'grpc-encoding': 'identity',
} as const;
const successTrailers = { 'grpc-status': status.OK, 'grpc-message': 'OK' } as const;
const beforeTrailers = { waitForTrailers: true } as const;

const callEvents = ['data', 'end', 'wantTrailers', 'close'] as const;
/** `close` follows each error. */
const ignoreError = (): void => undefined;

/** Maximum delay of a Node.js timer. */
const timerMsMax = 2 ** 31 - 1;

export interface DirectCallOptions {
  /** Milliseconds until the deadline. Infinity for none. */
  readonly timeoutMs: number;
  readonly requestBytesMax: number;
  readonly tls: TlsIdentity | null;
  /** Called once with the encoded request, after the client has ended its side. */
  readonly received: (call: DirectCall, request: Buffer) => void;
}

/**
 * A unary call on its HTTP/2 stream, without the queues, interceptors and events of grpc-js. Clients see the same behaviour.
 */
export class DirectCall extends ConnectionCall implements UnaryCall {
  readonly metadata: CallMetadata;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #options: DirectCallOptions;
  readonly #deadlineMs: number;
  readonly #timer: NodeJS.Timeout | null;
  /** Null for most calls, which have no listener. */
  #listeners: Set<() => void> | null = null;
  readonly #parts: Buffer[] = [];
  #bytes = 0;
  /** Whether a response was sent, or the client has disconnected. */
  #isOver = false;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, options: DirectCallOptions) {
    super(options.tls);
    this.#stream = stream;
    this.metadata = { get: (key) => valuesOf(headers, key) };
    this.#headers = headers;
    this.#options = options;
    const { timeoutMs } = options;
    this.#deadlineMs = Date.now() + timeoutMs;
    this.#timer = timeoutMs === Infinity ? null : setTimeout(this.#expire, Math.min(timeoutMs, timerMsMax));
  }

  /** Reads the request. */
  read(): void {
    const stream = this.#stream;
    stream.on('data', (part: Buffer) => this.#receive(part));
    stream.on('end', () => this.#complete());
    stream.on('close', () => {
      this.#finish();
      // Old tables of the connection keep a closed stream until the next full collection. It must not keep this call too.
      for (const event of callEvents) stream.removeAllListeners(event);
    });
    stream.on('error', ignoreError);
  }

  protected stream(): ServerHttp2Stream {
    return this.#stream;
  }

  get cancelled(): boolean {
    return this.#isOver;
  }

  getDeadline(): number {
    return this.#deadlineMs;
  }

  getPath(): string {
    return this.#headers[':path']!;
  }

  once(_event: 'cancelled', listener: () => void): void {
    (this.#listeners ??= new Set()).add(listener);
  }

  off(_event: 'cancelled', listener: () => void): void {
    this.#listeners?.delete(listener);
  }

  respond(response: Uint8Array): void {
    const stream = this.#stream;
    if (this.#isOver || isClosed(stream)) return;
    const message = Buffer.allocUnsafe(prefixBytes + response.length);
    message[0] = 0;
    message.writeUInt32BE(response.length, 1);
    message.set(response, prefixBytes);
    stream.respond(responseHeaders, beforeTrailers);
    stream.on('wantTrailers', () => stream.sendTrailers(successTrailers));
    stream.end(message);
    this.#finish();
  }

  fail(failure: Status): void {
    this.#fail(grpcStatusOf(failure));
  }

  #fail({ code, details, metadata }: Pick<StatusObject, 'code' | 'details'> & Partial<StatusObject>): void {
    const stream = this.#stream;
    if (this.#isOver || isClosed(stream)) return;
    const { ':status': httpStatus, 'content-type': contentType } = responseHeaders;
    const headers = {
      ':status': httpStatus,
      'content-type': contentType,
      'grpc-status': code,
      'grpc-message': encodeURI(details),
    };
    stream.respond({ ...headers, ...metadata?.toHttp2Headers() }, { endStream: true });
    // The client may still send its request.
    stream.resume();
    this.#finish();
  }

  readonly #expire = (): void => this.#fail({ code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded' });

  #receive(part: Buffer): void {
    if (this.#isOver) return;
    this.#parts.push(part);
    this.#bytes += part.length;
    const [first] = this.#parts;
    if (this.#bytes < prefixBytes) return;
    // The prefix is almost always in one part.
    if (first!.length < prefixBytes) this.#parts.splice(0, Infinity, Buffer.concat(this.#parts));
    const length = this.#parts[0]!.readUInt32BE(1);
    const { requestBytesMax } = this.#options;
    if (this.#parts[0]![0] !== 0) {
      this.#fail({ code: status.INTERNAL, details: 'Received a compressed message without the header grpc-encoding' });
    } else if (length > requestBytesMax) {
      this.#fail({
        code: status.RESOURCE_EXHAUSTED,
        details: `Received message larger than max (${length} vs ${requestBytesMax})`,
      });
    } else if (this.#bytes > prefixBytes + length) {
      this.#fail({
        code: status.UNIMPLEMENTED,
        details: `Received a second request message for server streaming method ${this.getPath()}`,
      });
    }
  }

  #complete(): void {
    if (this.#isOver) return;
    const message = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts);
    if (this.#bytes < prefixBytes || this.#bytes < prefixBytes + message.readUInt32BE(1)) {
      this.#fail({
        code: status.UNIMPLEMENTED,
        details: `Received no request message for server streaming method ${this.getPath()}`,
      });
      return;
    }
    this.#options.received(this, message.subarray(prefixBytes));
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const listener of this.#listeners ?? []) listener();
    this.#listeners = null;
  }
}

/** Whether nothing can be sent. After a client has reset a stream, it is closed before it is destroyed. */
function isClosed({ closed, destroyed }: ServerHttp2Stream): boolean {
  return closed || destroyed;
}

const noValues: readonly string[] = [];

/** Returns the values of a metadata key. Those of a key that ends in `-bin` are bytes. */
function valuesOf(headers: IncomingHttpHeaders, key: string): readonly (string | Buffer)[] {
  const value = headers[key];
  if (value === undefined) return noValues;
  const text = String(value);
  return key.endsWith('-bin') ? text.split(/,\s*/).map((part) => Buffer.from(part, 'base64')) : [text];
}
