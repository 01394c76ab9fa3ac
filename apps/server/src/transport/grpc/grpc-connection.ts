import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';

import type { ConnectionProtocol, GrpcWebSocket, NoteCaller } from '@env-cli/http-api';
import { http2ServersOf } from '@env-cli/peers-grpc';
import { assert } from '@env-cli/support';
import { reconnectsKey } from '@env-cli/wire';
import type { ConnectionInjector, Server } from '@grpc/grpc-js';

import type { IncomingCall } from '../../calls/admission/call-context.ts';
import type { ClientConnections } from '../../calls/connections/client-connections.ts';
import { keepAlive, pingIntervalMs, pingTimeoutMs, webSocketPingTimeoutMs } from './keepalive.ts';

const pipelinePath = '/envcli.v1.Environments/Pipeline';

interface RunningStream extends Pick<IncomingCall, 'metadata'> {
  /** Ends the stream with a status after which the SDK continues on a new connection. */
  askToReconnect(): void;
}

const bySession = new WeakMap<ServerHttp2Session, GrpcConnection>();
/** A stream forgets its session when it ends, while its call can still be on the way to the gate. It must not lose its origin. */
const byWebSocketStream = new WeakMap<ServerHttp2Stream, GrpcConnection>();

/** Adds all connections of a bound server to those of the member. Returns a function that serves a WebSocket through `injector`. */
export function trackConnections(
  server: Server,
  injector: ConnectionInjector,
  connections: ClientConnections,
): (webSocket: GrpcWebSocket) => void {
  // Without TLS, the listener of Node.js creates the session at once.
  let arriving: GrpcWebSocket | null = null;
  for (const http2Server of http2ServersOf(server)) {
    const isInjected = !http2Server.listening;
    // The HTTP port has already counted the connection of a WebSocket.
    if (!isInjected)
      http2Server.prependListener('connection', (socket: Socket) =>
        connections.accept(socket.setKeepAlive(true, pingIntervalMs), 'grpc'),
      );
    http2Server.on('session', (session) => {
      assert(isInjected === (arriving !== null), 'Node.js creates the session of an injected connection at once');
      bySession.set(session, new GrpcConnection(session, connections, arriving));
    });
  }
  return (webSocket) => {
    arriving = webSocket;
    try {
      injector.injectConnection(webSocket.stream);
    } finally {
      arriving = null;
    }
  };
}

/** One connection of a gRPC client. docs/decisions/0160-client-connections.md explains how each kind of client moves. */
export class GrpcConnection implements ConnectionProtocol {
  /** `host:port`. Node.js needs several microseconds to find it. */
  readonly address: string;
  readonly noteCaller: NoteCaller;
  readonly streams = new Set<RunningStream>();
  readonly #session: ServerHttp2Session;
  /** Running calls, except pipelines, which never end. */
  #calls = 0;
  #isRenewing = false;
  #isGrpcJs: boolean | undefined;

  static of(stream: ServerHttp2Stream): GrpcConnection | undefined {
    const session = stream.session as ServerHttp2Session | undefined;
    return session === undefined ? byWebSocketStream.get(stream) : bySession.get(session);
  }

  static isInWebSocket(stream: ServerHttp2Stream): boolean {
    return byWebSocketStream.has(stream);
  }

  constructor(session: ServerHttp2Session, connections: ClientConnections, webSocket: GrpcWebSocket | null) {
    const socket = webSocket?.socket ?? session.socket;
    const { remoteAddress, remotePort } = socket;
    this.address = webSocket?.address ?? (remoteAddress === undefined ? 'unknown' : `${remoteAddress}:${remotePort}`);
    this.#session = session;
    const note = connections.attach(socket, this);
    this.noteCaller = webSocket === null ? note : this.#follow(webSocket, note);
    session.on('stream', (stream, headers) => this.#onCall(stream, headers));
    keepAlive(session, webSocket === null ? pingTimeoutMs : webSocketPingTimeoutMs);
  }

  #follow(webSocket: GrpcWebSocket, note: NoteCaller): NoteCaller {
    // This listener runs before the one that serves the call.
    this.#session.prependListener('stream', (stream) => {
      byWebSocketStream.set(stream, this);
      if (!webSocket.admitsCall()) process.nextTick(() => this.#session.destroy());
    });
    return (name, isProven) => {
      if (!isProven) return;
      webSocket.onProven();
      note(name, isProven);
    };
  }

  isBusy(): boolean {
    return this.#calls > 0;
  }

  close(): void {
    this.#session.close();
  }

  renew(): void {
    this.#isRenewing = true;
    for (const stream of this.streams) if (stream.metadata.get(reconnectsKey).length > 0) stream.askToReconnect();
    // After GOAWAY, a client with grpc-js drops its running calls at its next keepalive ping.
    if (this.#isGrpcJs !== true || this.#calls === 0) this.close();
  }

  #onCall(stream: ServerHttp2Stream, { ':path': path, 'user-agent': agent }: IncomingHttpHeaders): void {
    this.#isGrpcJs ??= agent?.includes('grpc-node-js');
    if (path === pipelinePath) return;
    this.#calls++;
    stream.on('close', this.#onCallEnded);
  }

  readonly #onCallEnded = (): void => {
    if (--this.#calls === 0 && this.#isRenewing) this.close();
  };
}
