import type { ServerHttp2Session } from 'node:http2';
import type { Server } from '@grpc/grpc-js';

import { http2ServersOf } from './http2-servers.ts';

/**
 * Bytes that a sender may have in transit before the receiver acknowledges them, per stream and per connection.
 *
 * A connection transfers at most one window per round trip. The HTTP/2 default of 64 KiB needs 16 round trips for 1 MiB. 4 MiB is
 * enough for the largest API request and the largest append.
 */
export const receiveWindowBytes = 4 * 1024 * 1024;

/**
 * Gives each connection to a server a receive window of `bytes`. Call it as soon as the server is bound.
 *
 * grpc-js reads `grpc-node.flow_control_window` only in clients (grpc/grpc-node#3058).
 */
export function widenReceiveWindow(server: Server, bytes: number = receiveWindowBytes): void {
  for (const http2Server of http2ServersOf(server)) {
    http2Server.on('session', (session: ServerHttp2Session) => {
      session.settings({ initialWindowSize: bytes });
      session.setLocalWindowSize(bytes);
    });
  }
}
