import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { limits } from '../limits.ts';
import type { UnprovenShare } from './unproven-share.ts';

/** A WebSocket that carries one connection of gRPC. It has narrow limits until its caller has proved an identity. */
export class GrpcWebSocket {
  /** The bytes of HTTP/2. */
  readonly stream: Duplex;
  /** The connection at the HTTP port. */
  readonly socket: Socket;
  /** `host:port` of the client. The port is 0 behind a proxy. */
  readonly address: string;
  /** Null after the proof. */
  #liftLimits: (() => void) | null = null;
  #callCount = 0;

  /** `share` is null if the upgrade has already proved an identity. */
  constructor(stream: Duplex, socket: Socket, address: string, share: UnprovenShare | null) {
    this.stream = stream;
    this.socket = socket;
    this.address = address;
    if (share === null) return;
    const end = (): void => void stream.destroy();
    // Counted before the frames are parsed, so that pings and empty fragments count too.
    let bytes = 0;
    const count = (part: Buffer): void => {
      bytes += part.length;
      if (bytes > limits.unprovenWebSocketBytesMax) end();
    };
    const timer = setTimeout(end, limits.receiveMsMax).unref();
    const free = share.add(address, end);
    this.#liftLimits = () => {
      clearTimeout(timer);
      free();
      socket.off('data', count);
    };
    socket.prependListener('data', count).once('close', this.#liftLimits);
  }

  /** Counts a new call. Returns false if the connection must end, because it has made too many without an identity. */
  admitsCall(): boolean {
    return this.#liftLimits === null || ++this.#callCount <= limits.unprovenWebSocketCallsMax;
  }

  onProven(): void {
    this.#liftLimits?.();
    this.#liftLimits = null;
  }
}
