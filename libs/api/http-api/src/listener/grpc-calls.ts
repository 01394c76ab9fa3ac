import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';

import { toBinary } from '@bufbuild/protobuf';
import { Access, StatusSchema } from '@env-cli/wire';

import type { Backend, Caller } from '../backend.ts';
import { type Failure, refusal, tooBusy } from '../failure.ts';
import { limits } from '../limits.ts';
import { methodsByPath } from '../methods/methods-route.ts';
import type { Route } from './exchange.ts';
import type { UnprovenShare } from './unproven-share.ts';

export interface GrpcCallOptions {
  readonly backend: Pick<Backend, 'identify'>;
  /** Whether the token of a caller is already verified. */
  readonly isKnown: (caller: Caller) => boolean;
  /** Serves a call like one at the gRPC port. */
  readonly serveCall: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, caller: Caller) => void;
}

export function isGrpc(headers: IncomingHttpHeaders): boolean {
  return /^application\/grpc(?:$|[+;])/.test(headers['content-type'] ?? '');
}

/** The whole response to a call that has failed. */
function headersOf({ status }: Failure): OutgoingHttpHeaders {
  return {
    'content-type': 'application/grpc',
    'grpc-status': status.code,
    'grpc-message': encodeURI(status.message),
    'grpc-status-details-bin': Buffer.from(toBinary(StatusSchema, status)).toString('base64'),
  };
}

/** Answers a call of gRPC that has arrived as HTTP/1.1. Its client shows only a status of gRPC. */
export const missedGrpcRoute: Route = {
  name: 'grpc',
  methods: ['POST'],
  matches: () => true,
  serve: () => {
    throw refusal(
      'PROXY_MISCONFIGURED',
      'the proxy passes gRPC as HTTP/1.1. Add the route that passes it as HTTP/2 (docs/operate/reverse-proxy.md), or give env-cli this address with https://',
    );
  },
  respondToFailure: (exchange, failure) => exchange.respond(200, headersOf(failure), ''),
};

/**
 * A call of gRPC from a proxy. The gRPC server gets it only after its caller has proved an identity. Until then, nothing reads its
 * request, so flow control limits it to 64 KiB.
 */
export class GrpcCall {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  readonly #options: GrpcCallOptions;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, options: GrpcCallOptions) {
    // `close` follows each error.
    this.stream = stream.on('error', () => undefined);
    this.headers = headers;
    this.#options = options;
  }

  /** Rejects with a `Failure` if the caller proves no identity, or loses its place in `share` meanwhile. */
  async serve(caller: Caller, share: UnprovenShare): Promise<void> {
    if (!this.#options.isKnown(caller)) await this.#prove(caller, share);
    if (!this.stream.closed && !this.stream.destroyed) this.#options.serveCall(this.stream, this.headers, caller);
  }

  /**
   * The rest of the request is discarded, and the proxy ends the stream. A reset would turn the frames that are on their way into
   * errors, of which nghttp2 accepts only a few on one connection.
   */
  refuse(failure: Failure): void {
    const { stream } = this;
    if (stream.closed || stream.destroyed) return;
    stream.respond({ ':status': 200, ...headersOf(failure) }, { endStream: true });
    const timer = setTimeout(() => stream.destroy(), limits.receiveMsMax).unref();
    stream.resume().once('close', () => clearTimeout(timer));
  }

  async #prove(caller: Caller, share: UnprovenShare): Promise<void> {
    const method = methodsByPath.get(this.headers[':path'] ?? '') ?? Access.method.whoAmI;
    const { signal } = new AbortController();
    let freePlace: (() => void) | undefined;
    try {
      await new Promise((resolve, reject) => {
        freePlace = share.add(caller.address, () => reject(tooBusy('too many calls wait for the check of their tokens')));
        this.#options.backend.identify({ method, caller, deadlineMs: Infinity, signal }).then(resolve, reject);
      });
    } finally {
      freePlace?.();
    }
  }
}
