import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerOptions, type ServerResponse } from 'node:http';
import { createSecureServer, Http2ServerRequest } from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { SecureContextOptions, TlsOptions, TLSSocket } from 'node:tls';

import type { Admission } from '../admission.ts';
import type { Connection } from '../backend.ts';
import { Failure, refusal, tooBusy } from '../failure.ts';
import { limits } from '../limits.ts';
import { BufferedBodies } from './buffered-bodies.ts';
import { Callers } from './callers.ts';
import { Connections, type OpenConnection, type OpenRequest } from './connections.ts';
import { Conversions } from './conversions.ts';
import { Exchange, type Resources, type Route } from './exchange.ts';
import { requireKnownHost, requireSameOrigin, type Site } from './guards.ts';
import { type ParserError, UnparsedRequests } from './unparsed-requests.ts';

interface ListenerTls {
  readonly options: TlsOptions;
  onReloaded(listener: (context: SecureContextOptions) => void): void;
}

export interface ListenerOptions {
  readonly routes: readonly Route[];
  /** Null: HTTP/1.1 without encryption. */
  readonly tls: ListenerTls | null;
  /** Without it, the listener rejects connections above its own limit. */
  readonly admission?: Admission;
  readonly publicUrl: URL | null;
  readonly trustedProxies: readonly string[];
  /** Receives unexpected errors. Their messages can quote values. */
  readonly onFault: (error: unknown) => void;
}

const checkIntervalMs = 1_000;

const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

const http1Limits = {
  maxHeaderSize: limits.headerBytesMax,
  headersTimeout: limits.receiveMsMax,
  requestTimeout: 2 * limits.receiveMsMax,
  connectionsCheckingInterval: checkIntervalMs,
} as const;

/** Serves routes behind the guards and limits that all of them need. */
export class ApiListener {
  readonly #options: ListenerOptions;
  readonly #site: Site;
  readonly #server: Server;
  readonly #callers: Callers;
  readonly #connections: Connections;
  /** Also those in a handshake. */
  readonly #sockets = new Set<Socket>();
  readonly #resources: Resources = { conversions: new Conversions(), bodies: new BufferedBodies() };
  readonly #counts: Record<string, number> = {};
  #requestCount = 0;
  #timer: NodeJS.Timeout | undefined;
  #onDrained: (() => void) | undefined;

  constructor(options: ListenerOptions) {
    const { admission } = options;
    this.#options = options;
    this.#site = { hasTls: options.tls !== null, publicUrl: options.publicUrl };
    this.#callers = new Callers(options.trustedProxies);
    this.#connections = new Connections(admission, (host) => this.#callers.isProxy(host));
    // Node.js applies and announces one time for all clients. With proxies there are two, so only `closeIdle` applies them.
    const http1Options = { ...http1Limits, keepAliveTimeout: options.trustedProxies.length === 0 ? limits.idleMsMax : 0 };
    this.#server =
      options.tls === null
        ? createServer({ ...socketOptions, ...http1Options }).on('connection', (socket) => this.#connections.add(socket))
        : this.#secureServer(options.tls, http1Options);
    if (admission === undefined) this.#server.maxConnections = limits.connectionsMax;
    else this.#server.prependListener('connection', (socket) => admission.accept(socket, 'http'));
    this.#server.on('connection', (socket) => this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket))));
    this.#server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      const open = this.#connections.open.get(connectionOf(request));
      if (open === undefined) response.destroy();
      else this.#receive(request, response, open);
    });
    const unparsed = new UnparsedRequests((request, response, open) => this.#receive(request, response, open));
    this.#server.on('clientError', (error: ParserError, socket: Socket) =>
      unparsed.handle(error, socket, this.#connections.open.get(socket)),
    );
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  connections(): Iterable<Connection> {
    return this.#connections.open.keys();
  }

  async listen(address: { readonly host: string; readonly port: number }): Promise<void> {
    // One change can make all waiting clients connect again. By default, the system queues only 511 of them.
    await once(this.#server.listen({ ...address, backlog: limits.connectionsMax }), 'listening');
    this.#server.on('error', this.#options.onFault);
    this.#timer = setInterval(() => this.#connections.closeIdle(performance.now()), checkIntervalMs);
  }

  /** Refuses new requests, and gives the open ones time to finish. */
  async close(drainMs: number): Promise<void> {
    clearInterval(this.#timer);
    this.#server.close();
    this.#connections.drain();
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve;
      this.#timer = setTimeout(resolve, this.#requestCount === 0 ? 0 : drainMs);
    });
    clearTimeout(this.#timer);
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Values for metrics. */
  figures(): Record<string, number> {
    return {
      http_connections: this.#sockets.size,
      http_requests_open: this.#requestCount,
      http_buffered_bytes: this.#resources.bodies.bytes,
      ...this.#counts,
    };
  }

  #secureServer(tls: ListenerTls, http1Options: ServerOptions): Server {
    const server = createSecureServer({
      ...tls.options,
      ...socketOptions,
      allowHTTP1: true,
      http1Options,
      handshakeTimeout: limits.receiveMsMax,
      maxSessionMemory: limits.bufferedBytesMax / 2 ** 20,
      settings: { maxConcurrentStreams: limits.streamsMax, maxHeaderListSize: limits.headerBytesMax },
    });
    // Node.js 22.19 has no `http1Options`, and reads the same names from the server. With `keepAliveTimeout`, it would crash.
    Object.assign(server, http1Limits);
    tls.onReloaded((context) => server.setSecureContext(context));
    server.on('session', (session) => this.#connections.add(session));
    server.on('secureConnection', (socket: TLSSocket) => {
      if (socket.alpnProtocol === 'h2') return;
      // The identity of a connection is determined once.
      socket.disableRenegotiation();
      this.#connections.add(socket);
    });
    return server;
  }

  #receive(request: IncomingMessage, response: ServerResponse, open: OpenConnection): void {
    const exchange = new Exchange(request, response, this.#callers.of(request.headers, open), this.#resources);
    const route = this.#options.routes.find((each) => each.matches(exchange.path));
    const end = (): void => {
      if (!open.requests.delete(entry)) return;
      // Earlier tables of the set keep the entry until the next full collection. It must not keep the request too.
      entry.end = null;
      entry.response = null;
      open.idleUntilMs = performance.now() + (this.#callers.isProxy(open.host) ? limits.proxyIdleMsMax : limits.idleMsMax);
      exchange.close();
      this.#count(
        `http_requests_total{route="${route?.name ?? 'unknown'}",status="${response.headersSent ? response.statusCode : 499}"}`,
      );
      if (--this.#requestCount === 0) this.#onDrained?.();
    };
    const entry: OpenRequest = { end, response };
    this.#requestCount++;
    open.add(entry);
    response.on('close', end);
    request.on('aborted', end);
    this.#serve(exchange, route).catch((error: unknown) => this.#fail(exchange, route, error));
  }

  async #serve(exchange: Exchange, route: Route | undefined): Promise<void> {
    const { headers, method } = exchange.request;
    requireKnownHost(headers, this.#site);
    if (route?.isPublic !== true) requireSameOrigin(headers, this.#site);
    if (route === undefined)
      throw refusal('PATH_NOT_FOUND', 'nothing is served at this path. /openapi.json of a member lists the paths');
    if (!route.methods.some((allowed) => allowed === method)) {
      exchange.response.setHeader('allow', route.methods.join(', '));
      throw refusal('REQUEST_UNSUPPORTED', `this path does not take the HTTP method. Use ${route.methods[0]}`, 405);
    }
    if (!this.#server.listening) throw refusal('STOPPING', 'the member is stopping. Use another member');
    if (this.#requestCount > limits.requestsMax) throw tooBusy(`${limits.requestsMax} HTTP requests are open`);
    await route.serve(exchange);
  }

  #fail(exchange: Exchange, route: Route | undefined, error: unknown): void {
    const failure = error instanceof Failure ? error : refusal('INTERNAL', 'internal error. Please report it with the log');
    if (failure !== error) this.#options.onFault(error);
    const { response } = exchange;
    if (response.headersSent) {
      if (!response.writableEnded) response.destroy();
      return;
    }
    if (route?.respondToFailure !== undefined) return route.respondToFailure(exchange, failure);
    if (failure.httpStatus === 401) response.setHeader('www-authenticate', 'Bearer');
    exchange.respondJson(failure.httpStatus, failure);
  }

  #count(series: string): void {
    this.#counts[series] = (this.#counts[series] ?? 0) + 1;
  }
}

function connectionOf(request: IncomingMessage | Http2ServerRequest): Connection {
  return request instanceof Http2ServerRequest ? (request.stream.session as Connection) : request.socket;
}
