/**
 * The result of a new connection to the address of a peer.
 *
 * - `refused`: no process listens there.
 * - `closed`: the connection ended for another reason.
 * - `silent`: the connection stayed open, or the host did not reply.
 */
export type PortState = 'refused' | 'closed' | 'silent';

/** A peer whose stream of messages has closed. */
export interface DisconnectedPeer {
  /** Whether a stream of messages is open, in either direction. */
  isConnected(): boolean;
  /** False if the last connection ended at the process of the peer itself. */
  readonly mayHaveProxy: boolean;
  /** Connects to the address of the last connection. */
  probe(done: (state: PortState) => void): void;
  /** Called at most once, if the process of the peer has stopped. */
  stopped(): void;
}

/** A process that exits can close its connections before its listener. It then accepts a probe and closes it. */
const probesMax = 3;

/** Distinguishes a stopped process from a broken connection (docs/decisions/0124-stopped-leaders.md). In doubt, it reports nothing. */
export function detectStop(peer: DisconnectedPeer, probesLeft: number = probesMax): void {
  // A proxy that restarts also refuses connections. An open stream can still deliver messages, which would cancel the report.
  if (peer.mayHaveProxy || peer.isConnected() || probesLeft === 0) return;
  peer.probe((state) => {
    if (state === 'closed') detectStop(peer, probesLeft - 1);
    else if (state === 'refused' && !peer.isConnected()) peer.stopped();
  });
}
