import { Duplex } from 'node:stream';

import type { WebSocket } from 'ws';

/** The receiver keeps a whole message in memory, so the sender splits larger writes. */
const messageBytesMax = 64 * 1024;

/** The options of both ends. Compression could reveal secrets through the length of a message. */
export const webSocketOptions = { maxPayload: messageBytesMax, perMessageDeflate: false, closeTimeout: 2_000 } as const;

/**
 * The bytes of an open WebSocket, as a stream in both directions.
 *
 * `createWebSocketStream` of ws sends each buffer as a message of its own and waits for it. HTTP/2 writes many small buffers at once.
 */
export function streamOfWebSocket(socket: WebSocket): Duplex {
  const send = (bytes: Buffer, done: (error?: Error) => void): void => {
    let at = 0;
    for (; bytes.length - at > messageBytesMax; at += messageBytesMax) socket.send(bytes.subarray(at, at + messageBytesMax));
    socket.send(bytes.subarray(at), done);
  };
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => socket.resume(),
    write: (bytes: Buffer, _encoding, done) => send(bytes, done),
    writev: (parts, done) => send(Buffer.concat(parts.map(({ chunk }) => chunk as Buffer)), done),
    // Without the closing handshake, a reset could discard the last responses at the proxy.
    final: (done) => {
      if (socket.readyState === socket.CLOSED) return done();
      socket.once('close', () => done()).resume();
      socket.close(1_000);
    },
    destroy: (error, done) => {
      socket.terminate();
      done(error);
    },
  });
  socket.on('message', (bytes: Buffer) => {
    if (!stream.push(bytes)) socket.pause();
  });
  socket.on('close', () => stream.push(null));
  // The connection is lost in any case, and its user can have stopped listening for errors.
  socket.on('error', () => stream.destroy());
  return stream.on('error', () => undefined);
}
