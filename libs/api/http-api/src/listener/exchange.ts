import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';

import type { Caller } from '../backend.ts';
import { type Failure, refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { BufferedBodies } from './buffered-bodies.ts';
import type { Conversions, Step } from './conversions.ts';

/** Some paths of the listener. */
export interface Route {
  /** The label in metrics. */
  readonly name: string;
  readonly methods: readonly ('GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'LIST' | 'DELETE')[];
  /** Set if the responses contain no data of the cluster, so that other sites may link to them. */
  readonly isPublic?: true;
  /** Set if load balancers call it themselves, without the headers of a proxy. It must take no credential. */
  readonly isForProbes?: true;
  /** `path` is neither decoded nor normalized. */
  matches(path: string): boolean;
  /** Responds, or throws a `Failure`. */
  serve(exchange: Exchange): void | Promise<void>;
  /** For a protocol with its own form of errors. It also receives the refusals of the listener. */
  respondToFailure?(exchange: Exchange, failure: Failure): void;
}

/** What all requests of a listener share. */
export interface Resources {
  readonly conversions: Conversions;
  readonly bodies: BufferedBodies;
}

const contentSecurityPolicy = "default-src 'none'; frame-ancestors 'none'";

/** A dotenv file can be valid JavaScript, and a value can be valid HTML. */
const protectiveHeaders = {
  'cache-control': 'no-store',
  'content-security-policy': contentSecurityPolicy,
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
} as const;

/** One object for all requests, because a stack trace takes time. */
const requestEnded = refusal('REQUEST_INCOMPLETE', 'the request has ended. Send it again');

/** A request and its response. HTTP/2 has the same interface through the compatibility API of Node.js. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly caller: Caller;
  readonly path: string;
  /** With its `?`, or empty. */
  readonly query: string;
  /** The bodies of such requests are small, and their number has its own limit. They take no space from other callers. */
  isUnproven = false;
  readonly #resources: Resources;
  /** The token, or else the host. A body costs memory and time before its principal is known. */
  readonly #client: string;
  readonly #ended = new AbortController();
  #heldBytes = 0;
  #unprovenBytes = 0;
  #sendTimer: NodeJS.Timeout | undefined;
  #onSent: (() => void) | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, caller: Caller, resources: Resources) {
    const { url = '' } = request;
    this.request = request;
    this.response = response;
    this.caller = caller;
    this.path = url.split('?', 1)[0]!;
    this.query = url.slice(this.path.length);
    this.#resources = resources;
    this.#client = caller.authorization ?? caller.address.replace(/:\d+$/, '');
  }

  /** Aborts after the response, or when the client disconnects. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  header(name: string): string | undefined {
    return this.request.headers[name]?.toString();
  }

  /** Counts bytes as buffered until the end of the request. Throws TOO_BUSY if there is no space. */
  reserve(bytes: number): void {
    if (this.isUnproven && !this.signal.aborted) {
      this.#unprovenBytes += bytes;
      this.#resources.bodies.unprovenBytes += bytes;
      return;
    }
    this.#resources.bodies.requireSpace(this.#client, bytes, this.#heldBytes + bytes > limits.smallBodyBytesMax);
    this.hold(bytes);
  }

  /** Like {@link reserve}, for bytes that cannot be refused. A negative number releases them. */
  hold(bytes: number): void {
    if (this.signal.aborted) return;
    this.#heldBytes += bytes;
    this.#resources.bodies.add(this.#client, bytes);
  }

  convert<T>(bytes: number, convert: (step: Step) => T | Promise<T>): T | Promise<T> {
    return this.#resources.conversions.run(this.#client, bytes, this.signal, convert);
  }

  /** Sends a whole response, unless one has begun. */
  respond(status: number, headers: OutgoingHttpHeaders, body?: string | Uint8Array): void {
    if (this.response.headersSent) return;
    this.begin(status, body === undefined ? headers : { ...headers, 'content-length': Buffer.byteLength(body) });
    this.finish(body);
  }

  respondJson(status: number, value: object): void {
    this.respond(status, { 'content-type': 'application/json' }, `${JSON.stringify(value)}\n`);
  }

  begin(status: number, headers: OutgoingHttpHeaders): void {
    if (!this.signal.aborted) this.response.writeHead(status, { ...protectiveHeaders, ...headers });
  }

  /** Resolves when the connection has taken the part, or has ended. */
  async write(part: Uint8Array): Promise<void> {
    if (!this.#startSending()) return;
    await new Promise<void>((resolve) => {
      this.#onSent = resolve;
      this.response.write(part, () => resolve());
    });
    if (!this.response.writableEnded) clearTimeout(this.#sendTimer);
  }

  finish(part?: string | Uint8Array): void {
    if (this.#startSending()) this.response.end(part);
  }

  /** Releases the resources of the request. */
  close(): void {
    this.hold(-this.#heldBytes);
    this.#resources.bodies.unprovenBytes -= this.#unprovenBytes;
    clearTimeout(this.#sendTimer);
    this.#ended.abort(requestEnded);
    this.#onSent?.();
  }

  #startSending(): boolean {
    if (this.signal.aborted || this.response.writableEnded) return false;
    clearTimeout(this.#sendTimer);
    this.#sendTimer = setTimeout(() => this.response.destroy(), limits.sendMsMax);
    return true;
  }
}
