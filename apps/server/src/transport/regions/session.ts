import type { Http2Session, SessionOptions } from 'node:http2';
import type { Socket } from 'node:net';
import { every } from '../../base/services.ts';

/** Concurrent calls on one connection: 10,000 calls a second at a round trip of 200 ms. */
export const callsMax = 2_048;
/** Unread bytes of one call: at least 10 MiB a second at a round trip of 200 ms. */
export const callWindowBytes = 4 * 2 ** 20;
const connectionWindowBytes = 16 * 2 ** 20;
const sessionMegabytesMax = 256;

/** A connection is dead after this many checks without a byte. Checks are counted, so that a pause of this process ends none. */
const silentChecksMax = 4;
/** Running calls get this many checks to finish on an outdated connection. */
const closingChecksMax = 2;
/** A caller notices the silence of a whole check at most one probe late. */
const probesPerCheck = 4;

export const sessionOptions: SessionOptions = {
  // Node.js counts a cancelled stream until it has destroyed it, and the next call can arrive before that.
  settings: { enablePush: false, initialWindowSize: callWindowBytes, maxConcurrentStreams: 2 * callsMax },
  peerMaxConcurrentStreams: callsMax,
  maxSessionMemory: sessionMegabytesMax,
};

/** Pings the other side. Ends the session if that side is silent, or after `isWanted` has returned false. */
export function superviseSession(session: Http2Session, socket: Socket, checkMs: number, isWanted: () => boolean): void {
  session.setLocalWindowSize(connectionWindowBytes);
  let lastBytesRead = 0;
  let silentChecks = 0;
  let closingChecks = 0;
  const stop = every(checkMs, () => {
    const { bytesRead } = socket;
    silentChecks = bytesRead === lastBytesRead ? silentChecks + 1 : 0;
    lastBytesRead = bytesRead;
    // The session alone would wait for the other side to close the socket.
    if (silentChecks >= silentChecksMax || closingChecks >= closingChecksMax) return void socket.destroy();
    if (closingChecks === 0 && !session.destroyed && isWanted()) return void session.ping(() => undefined);
    closingChecks++;
    return session.close();
  });
  socket.once('close', stop);
}

/**
 * Calls `onSilent` while the other side has left a ping unanswered for `checkMs`, and has sent nothing else. A new session is exempt,
 * so that a slow member or network still makes progress. The returned function is true after that time.
 */
export function reportSilence(session: Http2Session, socket: Socket, checkMs: number, onSilent: () => void): () => boolean {
  let lastBytesRead = 0;
  let probes = 0;
  let silentProbes = 0;
  const isSettled = (): boolean => probes > silentChecksMax * probesPerCheck;
  const stop = every(checkMs / probesPerCheck, () => {
    if (session.closed || session.destroyed) return;
    const { bytesRead } = socket;
    silentProbes = bytesRead === lastBytesRead ? silentProbes + 1 : 0;
    lastBytesRead = bytesRead;
    if (silentProbes === 0) session.ping(() => undefined);
    probes++;
    if (isSettled() && silentProbes >= probesPerCheck) onSilent();
  });
  socket.once('close', stop);
  return isSettled;
}
