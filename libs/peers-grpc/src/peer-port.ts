import { connect, type Socket } from 'node:net';
import type { Metadata } from '@grpc/grpc-js';
import type { PortState } from '@env-cli/replica';

/** The receiver of a stream returns the source port that it sees. A proxy uses another port than the caller. */
export const sourcePortKey = 'envcli-peer-source-port';

/** Milliseconds for which a probe waits. A running member closes a silent connection only after `greetingMsMax`. */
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
  }

  cancelProbe(): void {
    this.#probe?.destroy();
    this.#probe = null;
  }
}
