import type { Http2Server } from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import { assert } from '@env-cli/support';

/** The HTTP/2 servers of a bound gRPC server. This is not ideal because it reads a private field (docs/decisions/0071-direct-calls.md). */
export function http2ServersOf(server: Server): Http2Server[] {
  const listening = server['http2Servers'] as Map<Http2Server, unknown>;
  assert(listening instanceof Map, 'grpc-js keeps its HTTP/2 servers in a map');
  return [...listening.keys()];
}
