import type { Term } from '@env-cli/raft';

import type { ProposalBatch } from './proposal-batch.ts';

/**
 * Commands that a follower forwards to the leader. A member that is not the leader of `term` refuses the whole batch. A batch is
 * never forwarded twice and never proposed in a later term, so the sender can determine that a lost batch was not applied
 * (`RequestOrigin.forwarded`).
 */
export interface Forward {
  /** Increases for as long as the sender's process runs. */
  readonly id: number;
  readonly term: Term;
  /** `deadlinesMs` use the receiver's clock: the message contains the remaining time. */
  readonly batch: ProposalBatch;
}

/** The leader's reply to a forwarded batch. */
export interface ForwardReply {
  readonly id: number;
  /**
   * The number of commands, from the start of the batch, that were proposed or had expired. The others were refused with `code`.
   */
  readonly accepted: number;
  /** Null if all commands were accepted. */
  readonly code: ForwardRefusedCode | null;
}

/** The order defines the codes on the wire. */
export const forwardRefusedCodes = ['not-leader', 'too-busy', 'too-large', 'stopping'] as const;

export type ForwardRefusedCode = (typeof forwardRefusedCodes)[number];
