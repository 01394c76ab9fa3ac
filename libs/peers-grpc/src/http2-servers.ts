import type { Http2SecureServer, Http2Server } from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import { assert } from '@env-cli/support';

/**
 * Calls `prepare` with each HTTP/2 server that a gRPC server creates, before it accepts connections. Call it before the server listens.
 *
 * This is not ideal because it wraps a private method of grpc-js.
 */
export function prepareHttp2Servers(server: Server, prepare: (http2Server: Http2Server | Http2SecureServer) => void): void {
  const create: unknown = server['createHttp2Server'];
  assert(typeof create === 'function', 'grpc-js creates its HTTP/2 servers in Server.createHttp2Server');
  server['createHttp2Server'] = (...args: readonly unknown[]): Http2Server => {
    const http2Server = create.apply(server, args) as Http2Server;
    prepare(http2Server);
    return http2Server;
  };
}
