import { createServer, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

import { streamOfWebSocket, webSocketOptions } from '@env-cli/http/web-socket-stream';
import { Access, webSocketPath } from '@env-cli/wire';
import { WebSocketServer } from 'ws';

import type { Backend, Caller } from '../backend.ts';
import { Failure, refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { Route } from './exchange.ts';
import { GrpcWebSocket } from './grpc-web-socket.ts';
import { UnprovenShare } from './unproven-share.ts';

export interface UpgradeOptions {
  readonly backend: Pick<Backend, 'identify'>;
  /** Serves gRPC on a new WebSocket. */
  readonly serve: (webSocket: GrpcWebSocket) => void;
}

/**
 * Whether Node.js can pass only some upgrades to their own listener. Otherwise, that listener would also get the ordinary requests
 * of clients that offer `h2c`, as Java's does.
 */
export const canUpgrade: boolean = 'shouldUpgradeCallback' in createServer();

/** Answers a request for the WebSocket that has arrived as an ordinary one. */
export const missedUpgradeRoute: Route = {
  name: 'grpc',
  methods: ['GET'],
  matches: (path) => path === webSocketPath,
  serve: () => {
    throw canUpgrade
      ? refusal(
          'PROXY_MISCONFIGURED',
          'the proxy does not pass WebSockets. Let it use HTTP/1.1, and pass the headers Upgrade and Connection (docs/operate/reverse-proxy.md)',
          426,
        )
      : refusal('REQUEST_UNSUPPORTED', 'this member cannot accept WebSockets. Run it with Node.js 22.21, 24.9 or newer');
  },
};

/** Turns requests into WebSockets for gRPC. */
export class Upgrades {
  readonly share = new UnprovenShare(limits.unprovenWebSocketsMax);
  readonly #options: UpgradeOptions;
  readonly #server = new WebSocketServer({ ...webSocketOptions, noServer: true, clientTracking: false });

  constructor(options: UpgradeOptions) {
    this.#options = options;
  }

  /**
   * Whether the token of the upgrade proves an identity, which only decides the limits. Each call brings its own token, and learns
   * why that is refused.
   */
  async isProven(caller: Caller, signal: AbortSignal): Promise<boolean> {
    if (caller.authorization === undefined) return false;
    const call = { method: Access.method.whoAmI, caller: { ...caller, connection: undefined }, deadlineMs: Infinity, signal };
    try {
      await this.#options.backend.identify(call);
      return true;
    } catch (error) {
      if (error instanceof Failure) return false;
      throw error;
    }
  }

  /** Returns false if ws has refused the request, or its connection has ended. */
  accept(request: IncomingMessage, head: Buffer, caller: Caller, isProven: boolean): boolean {
    const socket: Socket = request.socket;
    let isAccepted = false;
    this.#server.handleUpgrade(request, socket, head, (webSocket) => {
      isAccepted = true;
      this.#options.serve(new GrpcWebSocket(streamOfWebSocket(webSocket), socket, caller.address, isProven ? null : this.share));
    });
    return isAccepted;
  }
}
