import { randomBytes } from 'node:crypto';
import type { Http2SecureServer, Http2Server } from 'node:http2';
import type { Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import type { Server } from '@grpc/grpc-js';

import { directMark, fingerprintOf, greetingMsMax, ticketBytes } from './direct-protocol.ts';
import { prepareHttp2Servers } from './http2-servers.ts';

/** The permission for one direct connection. */
export interface DirectOffer {
  readonly ticket: Buffer;
  /** Makes the ticket invalid. */
  withdraw(): void;
}

interface ExpectedConnection {
  readonly fingerprint: string | null;
  readonly onAccepted: (socket: Socket) => void;
}

/** Accepts direct connections on the port of a gRPC server. It knows only the tickets of open streams. */
export class DirectAcceptor {
  /** By ticket, in hexadecimal digits. */
  readonly #expected = new Map<string, ExpectedConnection>();
  /** Connections that have not sent their first bytes. */
  readonly #greeting = new Set<Socket>();

  /** The server must not listen yet. */
  constructor(server: Server) {
    prepareHttp2Servers(server, (http2Server) => {
      if (http2Server instanceof TlsServer) this.#acceptWithTls(http2Server);
      else this.#acceptWithoutTls(http2Server);
    });
  }

  /** `onAccepted` is called at most once, with a paused socket that shows the certificate with this fingerprint. */
  offer(fingerprint: string | null, onAccepted: (socket: Socket) => void): DirectOffer {
    const ticket = randomBytes(ticketBytes);
    const key = ticket.toString('hex');
    this.#expected.set(key, { fingerprint, onAccepted });
    return { ticket, withdraw: () => this.#expected.delete(key) };
  }

  close(): void {
    for (const socket of this.#greeting) socket.destroy();
  }

  /** gRPC clients request HTTP/2 in the TLS handshake, and direct connections request no protocol. */
  #acceptWithTls(server: Http2SecureServer): void {
    server.on('unknownProtocol', (socket) => {
      // A renegotiation could change the certificate after its check.
      socket.disableRenegotiation();
      this.#greet(socket);
    });
  }

  #acceptWithoutTls(server: Http2Server): void {
    const http2Listeners = server.listeners('connection');
    server.removeAllListeners('connection').on('connection', (socket: Socket) =>
      this.#read(socket, 1, (first) => {
        socket.unshift(first);
        if (first[0] === directMark) this.#greet(socket);
        else for (const listener of http2Listeners) Reflect.apply(listener, server, [socket]);
      }),
    );
  }

  #greet(socket: Socket): void {
    this.#read(socket, 1 + ticketBytes, (greeting) => {
      const key = greeting.toString('hex', 1);
      const expected = greeting[0] === directMark ? this.#expected.get(key) : undefined;
      if (expected === undefined || expected.fingerprint !== fingerprintOf(socket)) {
        socket.destroy();
        return;
      }
      this.#expected.delete(key);
      socket.write(Uint8Array.of(directMark));
      expected.onAccepted(socket);
    });
  }

  /** Reads the next bytes and leaves all further ones in the socket. Closes the socket if they do not arrive in time. */
  #read(socket: Socket, count: number, done: (bytes: Buffer) => void): void {
    const timer = setTimeout(() => socket.destroy(), greetingMsMax);
    const stopWaiting = (): void => {
      clearTimeout(timer);
      this.#greeting.delete(socket);
      socket.off('readable', readBytes).off('close', stopWaiting);
    };
    const readBytes = (): void => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes === null) return;
      stopWaiting();
      // At the end of the data, `read` returns fewer bytes.
      if (bytes.length === count) done(bytes);
      else socket.destroy();
    };
    this.#greeting.add(socket);
    // `close` follows an error.
    socket.on('error', () => undefined);
    socket.on('readable', readBytes).on('close', stopWaiting);
    readBytes();
  }
}
