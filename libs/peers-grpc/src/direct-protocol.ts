// A direct connection carries the frames of one gRPC stream without HTTP/2 (docs/decisions/0081-direct-connections.md).
//
// 1. The receiver sends a ticket in the response headers of the stream.
// 2. The caller connects to the same port, and sends `directMark` and the ticket.
// 3. The receiver replies with `directMark`.
// 4. The caller sends an empty frame on the stream, and all later frames on the direct connection.

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

/** Versions that do not know this metadata key ignore it. */
export const ticketKey = 'envcli-peer-ticket-bin';
export const ticketBytes = 16;

/** Neither HTTP nor TLS begins with this byte. */
export const directMark = 0xec;

/** Milliseconds within which steps 2 and 3 must end. */
export const greetingMsMax = 3_000;

/**
 * Milliseconds between two empty frames on a direct connection. Followers send each other nothing else, and the pings of gRPC test only
 * the connection of the stream.
 */
export const keepAliveMs = 2_000;

export const emptyFrame = new Uint8Array();

/** Identifies the certificate of the other side. Null without TLS. The socket must be open. */
export function fingerprintOf(socket: Socket): string | null {
  return socket instanceof TLSSocket ? socket.getPeerCertificate().fingerprint256 : null;
}
