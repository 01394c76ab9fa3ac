// This is not ideal because grpc-js keeps the HTTP/2 stream of a call in private fields (docs/decisions/0071-direct-calls.md).

import type { Http2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ClientDuplexStream, ServerDuplexStream } from '@grpc/grpc-js';
import { assert } from '@env-cli/support';

/** The fields from a call of a client to its stream: interceptors, name resolution, retries, load balancing, connection. */
const dialedPath = ['call', 'call', 'child', 'underlyingCalls', 0, 'call', 'child', 'http2Stream'] as const;
const acceptedPath = ['call', 'stream'] as const;

/** The stream of a call that has received a response. */
export function dialedStreamOf(call: ClientDuplexStream<Uint8Array, Uint8Array>): Http2Stream {
  return streamAt(call, dialedPath);
}

export function acceptedStreamOf(call: ServerDuplexStream<Uint8Array, Uint8Array>): Http2Stream {
  return streamAt(call, acceptedPath);
}

/** The connection of a stream. Null if it is closed. */
export function socketOf({ session }: Http2Stream): Socket | null {
  const socket = session?.destroyed === false ? session.socket : null;
  // The session learns only later that its socket was destroyed.
  return socket?.readyState === 'open' && socket.remoteAddress !== undefined ? socket : null;
}

function streamAt(call: object, path: readonly (string | number)[]): Http2Stream {
  let found: unknown = call;
  for (const field of path) found = (found as Readonly<Record<string | number, unknown>> | null | undefined)?.[field];
  assert(found instanceof Duplex, 'grpc-js keeps the HTTP/2 stream of a call in known fields');
  return found as Http2Stream;
}
