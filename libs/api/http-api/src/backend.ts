import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

import type { DescMethod } from '@bufbuild/protobuf';

import type { NoteCaller } from './admission.ts';

export type Connection = Socket | ServerHttp2Session;

/** All that a call learns from the headers. A request therefore cannot claim that a member has forwarded it. */
export interface Caller {
  readonly authorization: string | undefined;
  readonly traceparent: string | undefined;
  /** `host:port`. The port is 0 behind a proxy. */
  readonly address: string;
  /** The connection whose certificate names the caller. Undefined for a browser or a proxy. */
  readonly connection: Connection | undefined;
  /** Reports who uses the connection. */
  readonly note?: NoteCaller | undefined;
}

export interface ApiCall {
  readonly method: DescMethod;
  readonly caller: Caller;
  /** Milliseconds since 1970. Infinity for none. */
  readonly deadlineMs: number;
  /** Aborts when the result is no longer needed. */
  readonly signal: AbortSignal;
}

/** Executes calls with binary messages: a member itself, or a client of a cluster. All methods reject with a `Failure`. */
export interface Backend {
  /** Checks only the identity of the caller. Returns its end in milliseconds since 1970, or Infinity. */
  identify(call: ApiCall): Promise<number>;
  unary(call: ApiCall, request: Uint8Array): Promise<Uint8Array>;
  /** Creates the next message after `send` has resolved. */
  stream(call: ApiCall, request: Uint8Array, send: (message: Uint8Array) => Promise<void>): Promise<void>;
}
