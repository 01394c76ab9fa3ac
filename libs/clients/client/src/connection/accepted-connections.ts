// grpc-js reports a connection only after its handshake, so a busy member looks like an address that drops packets. The sockets of
// the process show the difference.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { isIP, type Socket } from 'node:net';
import { addressesOfHost } from '@env-cli/host-lookup';

const socketsChannel = 'net.client.socket';

interface WatchedPort {
  attempts: number;
  /** By IP address: when it last accepted a connection to this port. */
  readonly acceptedMs: Map<string, number>;
}

/** The ports of all running attempts of this thread. */
const ports = new Map<number, WatchedPort>();

function onSocket(message: unknown): void {
  const { socket } = message as { readonly socket: Socket };
  socket.once('connect', () => ports.get(socket.remotePort!)?.acceptedMs.set(socket.remoteAddress!, performance.now()));
}

/** Observes whether `host:port` accepts TCP connections of this thread, from its creation until {@link end}. */
export class AcceptedConnections {
  readonly #host: string;
  readonly #port: number;
  readonly #watched: WatchedPort;
  readonly #beganMs = performance.now();

  constructor(address: string) {
    const colon = address.lastIndexOf(':');
    this.#host = address.slice(0, colon).replace(/^\[|\]$/g, '');
    this.#port = Number(address.slice(colon + 1));
    if (ports.size === 0) subscribe(socketsChannel, onSocket);
    this.#watched = ports.get(this.#port) ?? { attempts: 0, acceptedMs: new Map() };
    this.#watched.attempts++;
    ports.set(this.#port, this.#watched);
  }

  async exist(): Promise<boolean> {
    // After a pause of this process, its timers run before it learns of its sockets.
    await new Promise((resolve) => setImmediate(resolve));
    const accepting = [...this.#watched.acceptedMs].filter(([, atMs]) => atMs >= this.#beganMs).map(([ip]) => ip);
    if (accepting.length === 0) return false;
    const own = isIP(this.#host) === 0 ? await addressesOfHost(this.#host) : [{ address: this.#host }];
    return own.some(({ address }) => accepting.includes(address));
  }

  /** Call it once. */
  end(): void {
    if (--this.#watched.attempts === 0) ports.delete(this.#port);
    if (ports.size === 0) unsubscribe(socketsChannel, onSocket);
  }
}
