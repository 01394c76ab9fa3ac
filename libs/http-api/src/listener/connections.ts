import { Socket } from 'node:net';

import { openFilesMax } from '@env-cli/http';

import type { Connection } from '../backend.ts';
import { limits } from '../limits.ts';

export interface OpenRequest {
  /** Null after the request has ended. */
  end: (() => void) | null;
}

export interface OpenConnection {
  readonly connection: Connection;
  readonly host: string;
  readonly port: number;
  readonly requests: Set<OpenRequest>;
  /** Without a request, the connection is closed at this time of `performance.now()`. */
  idleUntilMs: number;
}

/** The connections that have completed their handshake. */
export class Connections {
  readonly open = new Map<Connection, OpenConnection>();

  add(connection: Connection): void {
    const { remoteAddress: host = 'unknown', remotePort: port = 0 } =
      connection instanceof Socket ? connection : connection.socket;
    const requests = new Set<OpenRequest>();
    this.open.set(connection, { connection, host, port, requests, idleUntilMs: performance.now() + limits.receiveMsMax });
    connection.once('close', () => {
      this.open.delete(connection);
      // The response to a pipelined request of HTTP/1.1 reports no end of its own.
      for (const { end } of requests) end?.();
    });
  }

  /** The timeouts of Node.js miss a client of HTTP/2 that sends only pings or parts of headers. */
  closeIdle(nowMs: number): void {
    for (const { connection, requests, idleUntilMs } of this.open.values())
      if (requests.size === 0 && nowMs >= idleUntilMs) connection.destroy();
  }

  /** Asks the clients of HTTP/2 to send no further requests. */
  drain(): void {
    for (const connection of this.open.keys()) if (!(connection instanceof Socket)) connection.close();
  }
}

/** Leaves half of the file descriptors to the log, the state and gRPC. */
export function connectionsMax(): number {
  return Math.min(limits.connectionsMax, Math.floor(openFilesMax() / 2));
}
