import { once } from 'node:events';
import { constants, performServerHandshake, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { RegionError } from '@env-cli/federation';
import type { RegionIdentity } from '@env-cli/regions';
import type { Log } from '../../base/observability/log.ts';
import { RepeatFilter } from '../../base/observability/repeat-filter.ts';
import type { Address } from '../../base/options/kinds.ts';
import type { RegionRouter } from '../../calls/regions/region.ts';
import { frameOf, messageBytesMax, messagesIn, pathPrefix, type Reply, writeFrame } from './frames.ts';
import type { RegionTls } from './region-tls.ts';
import { sessionOptions, superviseSession } from './session.ts';

/** Each member of another region needs up to two. */
const connectionsMax = 1_024;
const handshakeMsMax = 5_000;
/** The time in which a rejected caller can read the reason. */
const rejectionMs = 1_000;
/** The requests of all running calls together. */
const requestBytesMax = 8 * messageBytesMax;
/** The time for running calls at a stop. */
const drainMsMax = 2_000;
/** A caller resets each call that it does not read to its end. The default rate, 33 a second, would close a busy connection. */
const resetLimits = { streamResetBurst: 100_000, streamResetRate: 100_000 };

export interface ListenerParts {
  readonly tls: RegionTls;
  readonly router: RegionRouter;
  readonly log: Log;
  readonly checkMs: number;
}

/** Serves the calls of other regions. */
export class RegionListener {
  readonly #parts: ListenerParts;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  /** The calls that have sent a response. They can be endless, so a stop does not wait for them. */
  readonly #streaming = new Set<AbortController>();
  readonly #repeats = new RepeatFilter();
  #requestBytes = 0;

  constructor(parts: ListenerParts) {
    this.#parts = parts;
    const { tls } = parts;
    // `#accept` rejects certificates, because Node.js would close the connection without a reason.
    const verification = { requestCert: true, rejectUnauthorized: false, handshakeTimeout: handshakeMsMax };
    const server = createServer({ ...tls.contextOptions, ...verification, ALPNProtocols: ['h2'], noDelay: true }, (socket) =>
      this.#accept(socket),
    );
    server.maxConnections = connectionsMax;
    server.on('tlsClientError', (_error, socket) => socket.destroy());
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    server.once(
      'close',
      tls.reloaded.add(() => server.setSecureContext(tls.contextOptions)),
    );
    this.#server = server;
  }

  async listen({ host, port }: Address): Promise<void> {
    await once(this.#server.listen(port, host), 'listening');
    this.#server.on('error', ({ code }: NodeJS.ErrnoException) => this.#warn('', `it cannot be accepted (${code})`));
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const session of this.#sessions) session.close();
    for (const call of this.#streaming) call.abort();
    const timer = setTimeout(() => this.#sockets.forEach((socket) => socket.destroy()), drainMsMax);
    await closed;
    clearTimeout(timer);
  }

  #accept(socket: TLSSocket): void {
    const { tls, checkMs } = this.#parts;
    const peer = tls.peerOf(socket, tls.certificate);
    const session = performServerHandshake(socket, { ...sessionOptions, ...resetLimits });
    session.on('error', () => socket.destroy());
    if (typeof peer === 'string') {
      this.#warn(socket.remoteAddress ?? '', `its certificate ${peer}`);
      session.goaway(constants.NGHTTP2_INADEQUATE_SECURITY, 0, Buffer.from(peer));
      session.on('stream', (stream) => stream.on('error', () => undefined).destroy());
      setTimeout(() => socket.destroy(), rejectionMs).unref();
      return;
    }
    this.#sessions.add(session);
    socket.once('close', () => this.#sessions.delete(session));
    superviseSession(session, socket, checkMs, () => peer.isCurrent());
    session.on('stream', (stream, { ':path': path = '' }) => {
      const method = path.startsWith(pathPrefix) ? path.slice(pathPrefix.length) : '';
      this.#serve(stream, method, peer.identity).catch(() => stream.destroy());
    });
  }

  /** Rejects if the caller has gone. */
  async #serve(stream: ServerHttp2Stream, method: string, peer: RegionIdentity): Promise<void> {
    const call = new AbortController();
    const closed = new AbortController();
    const abort = (): void => [call, closed].forEach((each) => each.abort());
    stream.on('error', abort).on('aborted', abort).on('close', abort);
    let reservedBytes = 0;
    const reserve = (bytes: number): void => {
      if (this.#requestBytes + bytes > requestBytesMax)
        throw RegionError.withNextStep(
          'unavailable',
          `the requests of other regions exceed ${requestBytesMax} bytes. Try again later`,
        );
      this.#requestBytes += reservedBytes = bytes;
    };
    let last: Reply = { kind: 'end' };
    try {
      const request = await requestIn(stream, reserve).finally(() => stream.resume());
      for await (const body of this.#parts.router(method)({ peer, body: request }, call.signal)) {
        this.#streaming.add(call);
        // The headers, the only response and the end then share a packet.
        if (!stream.headersSent) {
          // Otherwise Node.js sends the headers when it uncorks, and throws there if the caller has gone.
          stream.respond();
          stream.cork();
          process.nextTick(() => stream.uncork());
        }
        await writeFrame(stream, frameOf({ kind: 'message', body } satisfies Reply), closed.signal);
      }
    } catch (error) {
      if (!(error instanceof RegionError)) throw error;
      last = { kind: 'error', code: error.code, message: error.message, namesNextStep: error.namesNextStep };
    } finally {
      this.#requestBytes -= reservedBytes;
      this.#streaming.delete(call);
    }
    stream.end(frameOf(last));
  }

  #warn(address: string, problem: string): void {
    if (this.#repeats.isDue(address))
      this.#parts.log.warn({ address, problem }, 'a connection to the port for regions was rejected');
  }
}

async function requestIn(stream: ServerHttp2Stream, reserve: (bytes: number) => void): Promise<unknown> {
  for await (const request of messagesIn(stream.iterator({ destroyOnReturn: false }), reserve)) return request;
  throw new RegionError('rejected', 'the call has no complete request');
}
