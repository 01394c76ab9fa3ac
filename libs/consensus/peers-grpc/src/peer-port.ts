import { connect, type Socket } from 'node:net';
import { Metadata } from '@grpc/grpc-js';
import type { PortState } from '@env-cli/replica';

/** The receiver of a stream returns the source port that it sees. A proxy uses another port than the caller. */
const sourcePortKey = 'envcli-peer-source-port';

/** The response headers for a stream that was accepted on this socket. */
export function sourcePortHeaders(streamSocket: Socket): Metadata {
  const headers = new Metadata();
  headers.set(sourcePortKey, String(streamSocket.remotePort));
  return headers;
}

/** Milliseconds for which a probe waits. A running member keeps a silent connection open for at least 3 s. */
const probeMsMax = 2_000;

/** The address at which a stream has reached a member. A probe needs no name lookup, which can fail when a container stops. */
export class PeerPort {
  /** Also true for earlier versions, which do not return the source port. */
  readonly mayHaveProxy: boolean;
  readonly #address: { readonly host: string; readonly port: number };
  #probe: Socket | null = null;

  /** The socket must be open. `headers` are those of the response. */
  constructor(streamSocket: Socket, headers: Metadata) {
    this.#address = { host: streamSocket.remoteAddress!, port: streamSocket.remotePort! };
    this.mayHaveProxy = headers.get(sourcePortKey)[0] !== String(streamSocket.localPort);
  }

  /** Opens a connection and sends nothing. Cancels the previous probe. */
  probe(done: (state: PortState) => void): void {
    this.cancelProbe();
    const socket = connect({ ...this.#address, timeout: probeMsMax });
    this.#probe = socket;
    const end = (state: PortState): void => {
      if (this.#probe !== socket) return;
      this.cancelProbe();
      done(state);
    };
    socket.on('error', ({ code }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED' ? 'refused' : 'closed'));
    socket.on('close', () => end('closed'));
    socket.on('timeout', () => end('silent'));
    // An HTTP/2 server sends its settings at once, and unread data would hide the end of the connection.
    socket.resume();
  }

  cancelProbe(): void {
    this.#probe?.destroy();
    this.#probe = null;
  }
}
