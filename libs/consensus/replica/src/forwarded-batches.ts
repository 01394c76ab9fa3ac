import type { MemberId, Term } from '@env-cli/raft';

import type { ForwardReply } from './forward.ts';
import type { RequestOrigin, Peers, ProposalRefusedCode } from './ports.ts';
import { type ProposalBatch, sizeOf, tailOf } from './proposal-batch.ts';
import type { WaitingBatch } from './proposal-queue.ts';

interface Sent {
  readonly to: MemberId;
  readonly batch: ProposalBatch;
}

/**
 * Batches that were forwarded to the leader and have no reply yet. Commands that the leader refuses were certainly not proposed.
 */
export class ForwardedBatches {
  readonly #peers: Peers;
  readonly #origin: RequestOrigin;
  readonly #max: number;
  readonly #sent = new Map<number, Sent>();
  #last = 0;

  constructor(peers: Peers, origin: RequestOrigin, max: number) {
    this.#peers = peers;
    this.#origin = origin;
    this.#max = max;
  }

  /** Returns false if the batch was not sent because there is no connection or no space. */
  forward(to: MemberId, term: Term, waiting: WaitingBatch): boolean {
    if (this.#sent.size >= this.#max) return false;
    const batch = tailOf(waiting.batch, waiting.next);
    const id = ++this.#last;
    if (!this.#peers.forward(to, { id, term, batch })) return false;
    this.#sent.set(id, { to, batch });
    // Call this before any result can arrive. The origin needs the term to detect a lost batch.
    this.#origin.forwarded([...batch.counters], term);
    return true;
  }

  replied(from: MemberId, { id, accepted, code }: ForwardReply): void {
    const sent = this.#sent.get(id);
    // Ignore a reply from any other member than the receiver, so that a faulty member cannot complete the requests of others.
    if (sent === undefined || sent.to !== from) return;
    this.#sent.delete(id);
    if (code !== null && accepted < sizeOf(sent.batch)) {
      this.#origin.refused([...sent.batch.counters.subarray(accepted)], localCodeOf[code]);
    }
  }

  connectionLost(to: MemberId): void {
    for (const [id, sent] of this.#sent) if (sent.to === to) this.#sent.delete(id);
  }
}

const localCodeOf = {
  'not-leader': 'no-leader',
  'too-busy': 'too-busy',
  'too-large': 'too-large',
  stopping: 'no-leader',
} as const satisfies Record<NonNullable<ForwardReply['code']>, ProposalRefusedCode>;
