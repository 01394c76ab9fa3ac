import type { CommandResult } from '@env-cli/environments';
import type { ProposalRefusedCode } from '@env-cli/replica';

import { type Applied, MemberUnavailable } from '../member.ts';

interface Pending {
  /** Null after the command has its result. */
  result: PromiseWithResolvers<Applied> | null;
  readonly deadlineMs: number;
  /** The term of the leader to which the command was forwarded; 0 if it was not forwarded. */
  forwardedTerm: number;
}

/**
 * Grace period in milliseconds after the deadline of a command. With its next tick, the consensus thread reports the commands
 * that expired before they were proposed. The outcome of all others is unknown.
 */
const refusalWaitMs = 150;

/** The reported reason of a command without a result. */
export type FailedCode = (typeof publicCodes)[ProposalRefusedCode];

/** Commands of the API thread without a result. */
export class PendingProposals {
  readonly #pending = new Map<number, Pending>();
  /** The earliest deadline of all commands. Most sweeps end here. */
  #deadlineMsMin = Number.POSITIVE_INFINITY;
  /** The lowest term of all forwarded commands. Most batches end here. */
  #forwardedTermMin = Number.POSITIVE_INFINITY;

  /** Number of commands without a result, by reported reason. */
  readonly failed: Record<FailedCode, number> = {
    'no-leader': 0,
    'too-busy': 0,
    'deadline-exceeded': 0,
    'outcome-unknown': 0,
    stopping: 0,
  };

  get size(): number {
    return this.#pending.size;
  }

  add(counter: number, deadlineMs: number): Promise<Applied> {
    if (deadlineMs < this.#deadlineMsMin) this.#deadlineMsMin = deadlineMs;
    const result = Promise.withResolvers<Applied>();
    this.#pending.set(counter, { result, deadlineMs, forwardedTerm: 0 });
    return result.promise;
  }

  applied(counter: number, appliedIndex: number, result: CommandResult): void {
    this.#take(counter)?.resolve({ result, appliedIndex });
  }

  refused(counters: readonly number[], code: ProposalRefusedCode): void {
    for (const counter of counters) this.#refuse(counter, code);
  }

  forwarded(counters: readonly number[], term: number): void {
    this.#forwardedTermMin = Math.min(this.#forwardedTermMin, term);
    for (const counter of counters) {
      const pending = this.#pending.get(counter);
      if (pending !== undefined) pending.forwardedTerm = term;
    }
  }

  /**
   * Called after an entry of this term was applied. Commands that were forwarded in an earlier term and are not applied yet will
   * never be applied.
   */
  termApplied(term: number): void {
    if (term <= this.#forwardedTermMin) return;
    this.#forwardedTermMin = Number.POSITIVE_INFINITY;
    for (const [counter, { forwardedTerm }] of this.#pending) {
      if (forwardedTerm === 0) continue;
      if (forwardedTerm < term) this.#refuse(counter, 'no-leader');
      else this.#forwardedTermMin = Math.min(this.#forwardedTermMin, forwardedTerm);
    }
  }

  /**
   * Called when a snapshot replaced the state. It may contain any of the pending commands, and this member never sees their
   * results. A later term proves nothing about them.
   */
  stateReplaced(): void {
    this.refuseAll('outcome-unknown');
    this.#forwardedTermMin = Number.POSITIVE_INFINITY;
  }

  /** Rejects expired commands. */
  sweep(nowMs: number): void {
    if (this.#deadlineMsMin + refusalWaitMs > nowMs) return;
    this.#deadlineMsMin = Number.POSITIVE_INFINITY;
    for (const [counter, { deadlineMs }] of this.#pending) {
      if (deadlineMs + refusalWaitMs <= nowMs) this.#refuse(counter, 'outcome-unknown');
      else this.#deadlineMsMin = Math.min(this.#deadlineMsMin, deadlineMs);
    }
  }

  refuseAll(code: 'outcome-unknown'): void {
    for (const counter of this.#pending.keys()) this.#refuse(counter, code);
  }

  #refuse(counter: number, code: ProposalRefusedCode): void {
    const result = this.#take(counter);
    if (result === null) return;
    this.failed[publicCodes[code]]++;
    result.reject(new MemberUnavailable(publicCodes[code], messages[code]));
  }

  #take(counter: number): Pending['result'] {
    const pending = this.#pending.get(counter);
    if (pending === undefined) return null;
    this.#pending.delete(counter);
    const { result } = pending;
    // Earlier tables of the map keep the entry until the next full collection. It must not keep the result too.
    pending.result = null;
    return result;
  }
}

const publicCodes = {
  'no-leader': 'no-leader',
  'too-busy': 'too-busy',
  'deadline-exceeded': 'deadline-exceeded',
  'outcome-unknown': 'outcome-unknown',
  stopping: 'stopping',
  // The API limits the size of commands below the limit of an entry, so this code does not occur.
  'too-large': 'too-busy',
} as const satisfies Record<ProposalRefusedCode, MemberUnavailable['code']>;

const messages: Record<ProposalRefusedCode, string> = {
  'no-leader': 'no leader accepted the command. It was not applied and never will be. Retry.',
  'too-busy': 'too many commands are pending. The command was not proposed. Retry later.',
  'deadline-exceeded': 'the deadline passed before the command was proposed.',
  'outcome-unknown':
    'the command was proposed, and it is unknown whether it will be applied. A retry in the same session is applied only once.',
  stopping: 'this member is stopping. The command was not proposed. Retry on another member.',
  'too-large': 'the command is larger than the limit of a log entry.',
};
