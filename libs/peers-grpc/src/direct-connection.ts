import { connect, type Socket } from 'node:net';
import { connect as connectWithTls, type SecureContext } from 'node:tls';

import { directMark, emptyFrame, fingerprintOf, greetingMsMax, keepAliveMs } from './direct-protocol.ts';
import { writeFrame } from './frames.ts';
import { serverName } from './peers-service.ts';

export interface DirectConnectionOptions {
  /** The connection of the gRPC stream. The direct one has the same address and the same certificates. */
  readonly streamSocket: Socket;
  /** The context of that connection. Null without TLS. */
  readonly context: SecureContext | null;
  readonly ticket: Uint8Array;
  /** Called when the other member has accepted the ticket. */
  readonly onOpen: (socket: Socket) => void;
  /** Called once, also if the connection was never open. */
  readonly onClosed: () => void;
}

/** The caller's side of a direct connection. */
export class DirectConnection {
  readonly #socket: Socket;
  #timer: NodeJS.Timeout;
  #isOpen = false;

  constructor({ streamSocket, context, ticket, onOpen, onClosed }: DirectConnectionOptions) {
    const socket = dial(streamSocket, context);
    this.#socket = socket;
    this.#timer = setTimeout(() => socket.destroy(), greetingMsMax);
    // `close` follows an error.
    socket.on('error', () => undefined);
    socket.once(context === null ? 'connect' : 'secureConnect', () => socket.write(Uint8Array.of(directMark, ...ticket)));
    socket.on('data', (reply: Buffer) => {
      if (this.#isOpen || reply.length !== 1 || reply[0] !== directMark) {
        socket.destroy();
        return;
      }
      this.#isOpen = true;
      clearTimeout(this.#timer);
      this.#timer = setInterval(() => writeFrame(socket, emptyFrame), keepAliveMs);
      onOpen(socket);
    });
    socket.on('close', () => {
      clearTimeout(this.#timer);
      onClosed();
    });
  }

  /** Closes the connection after its last frame. Calls `done` when the other member has read that frame, or after `withinMs`. */
  end(withinMs: number, done: () => void): void {
    if (!this.#isOpen || this.#socket.destroyed) {
      this.destroy();
      done();
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.destroy(), withinMs);
    this.#socket.once('close', done).end();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

function dial(streamSocket: Socket, context: SecureContext | null): Socket {
  const address = { host: streamSocket.remoteAddress!, port: streamSocket.remotePort! };
  if (context === null) return connect(address).setNoDelay();
  const expected = fingerprintOf(streamSocket);
  return connectWithTls({
    ...address,
    // A balancer can route connections by this name.
    servername: serverName,
    secureContext: context,
    checkServerIdentity: (_name, { fingerprint256 }) =>
      fingerprint256 === expected ? undefined : new Error('the server presents another certificate than for the stream'),
  }).setNoDelay();
}
