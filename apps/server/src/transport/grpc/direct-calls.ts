import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';

import { http2ServersOf } from '@env-cli/peers-grpc';
import { assert } from '@env-cli/support';
import type { Server } from '@grpc/grpc-js';

import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import { DirectCall, type DirectCallOptions } from './direct-call.ts';

type StreamListener = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, ...more: readonly unknown[]) => void;

/** Units of the header `grpc-timeout` in milliseconds. */
const unitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/**
 * Serves calls of some methods without grpc-js, on the connections of its server. `received` of a method gets the encoded request.
 * grpc-js serves all other calls, and those that use compression.
 */
export function serveDirectly(
  server: Server,
  methods: ReadonlyMap<string, DirectCallOptions['received']>,
  requestBytesMax: number,
  tls: TlsIdentity | null,
): void {
  for (const http2Server of http2ServersOf(server)) {
    const [serveOther, ...others] = http2Server.listeners('stream') as StreamListener[];
    assert(serveOther !== undefined && others.length === 0, 'grpc-js has one listener for streams');
    http2Server.off('stream', serveOther);
    http2Server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, ...more: readonly unknown[]) => {
      const received = methods.get(headers[':path'] ?? '');
      const timeoutMs = received === undefined || !isPlain(headers) ? null : timeoutMsOf(headers['grpc-timeout']);
      if (received === undefined || timeoutMs === null) serveOther(stream, headers, ...more);
      else new DirectCall(stream, headers, { timeoutMs, requestBytesMax, tls, received }).read();
    });
  }
}

/** Whether a request is not compressed. */
function isPlain({ 'content-type': type, 'grpc-encoding': encoding }: IncomingHttpHeaders): boolean {
  return (type === 'application/grpc' || type === 'application/grpc+proto') && encoding === undefined;
}

/** Returns the milliseconds until the deadline of a call. Infinity without a deadline, and null if the header is invalid. */
function timeoutMsOf(header: string | string[] | undefined): number | null {
  if (header === undefined) return Infinity;
  const [, amount, unit] = /^(\d{1,8})([HMSmun])$/.exec(String(header)) ?? [];
  return unit === undefined ? null : Number(amount) * unitsMs[unit]!;
}
