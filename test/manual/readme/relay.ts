import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type NetConnectOpts, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';

/** Stands in front of a server and counts its connections. A test compares the count with the calls that a proxy has passed on. */
export class Relay {
  connectionCount = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  /** With `tls`, the relay accepts TLS for a server that has none. */
  static async to(server: NetConnectOpts, tls: TlsOptions | null): Promise<Relay> {
    const relay = new Relay(server, tls);
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    return relay;
  }

  private constructor(server: NetConnectOpts, tls: TlsOptions | null) {
    // Either side may end the connection at any time.
    const forward = (socket: Socket): unknown => pipeline(socket, connect(server), socket, () => undefined);
    this.#server = tls === null ? createServer(forward) : createTlsServer(tls, forward);
    this.#server.on('connection', (socket: Socket) => {
      this.connectionCount++;
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
