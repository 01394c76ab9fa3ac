import { setImmediate as nextTurn } from 'node:timers/promises';

import { type ReadCalls, TargetError } from '@env-cli/outbox';

import { bytesOf, type Operation, type OperationProblem, operationsMax, type TransactionResult } from './consul-transaction.ts';

/** Maximum size of a transaction with several parts. Above it, a further call costs little beside the values. */
const sharedBytesMax = 65_536;

/** Makes one call within the limits of the mirror: `read` or `write` of its calls. */
type Call = ReadCalls['read'];
type Send = (operations: readonly Operation[], signal: AbortSignal) => Promise<TransactionResult>;

interface Transaction {
  readonly operations: Operation[];
  bytes: number;
  readonly result: Promise<TransactionResult>;
}

/**
 * Combines the transactions that deliveries of one mirror request in the same turn, or while they wait for the rate limit.
 * No part is divided, and no part fails because Consul refuses another one.
 */
export class SharedTransactions {
  readonly #send: Send;
  /** The transaction that is not sent yet and accepts further parts. */
  #open: Transaction | null = null;

  constructor(send: Send) {
    this.#send = send;
  }

  /**
   * Executes all of `part` or nothing. The entries of the result can include keys of other parts.
   * The `call` of the first part serves all parts, so they must have the same limits and end with the same term.
   */
  async execute(part: readonly Operation[], call: Call): Promise<TransactionResult> {
    const bytes = bytesOf(part);
    const transaction = this.#withSpace(part.length, bytes) ?? this.#begin(call);
    const { operations } = transaction;
    const offset = operations.length;
    operations.push(...part);
    transaction.bytes += bytes;
    try {
      const result = await transaction.result;
      if (result.kind === 'committed' || operations.length === part.length) return result;
      const problems = new Map<number, OperationProblem>();
      for (const index of part.keys()) {
        const problem = result.problems.get(offset + index);
        if (problem !== undefined) problems.set(index, problem);
      }
      if (problems.size > 0) return { kind: 'rejected', problems };
    } catch (error) {
      if (operations.length === part.length || !(error instanceof TargetError) || error.class !== 'refused') throw error;
    }
    // Consul has executed nothing, and another part can be the cause.
    return await call((signal) => this.#send(part, signal));
  }

  #withSpace(operations: number, bytes: number): Transaction | null {
    const open = this.#open;
    return open !== null && open.operations.length + operations <= operationsMax && open.bytes + bytes <= sharedBytesMax
      ? open
      : null;
  }

  #begin(call: Call): Transaction {
    const operations: Operation[] = [];
    this.#open = { operations, bytes: 0, result: this.#sendSoon(operations, call) };
    return this.#open;
  }

  async #sendSoon(operations: readonly Operation[], call: Call): Promise<TransactionResult> {
    const close = (): void => {
      if (this.#open?.operations === operations) this.#open = null;
    };
    await nextTurn();
    // `call` can also reject before it sends.
    return await call((signal) => {
      close();
      return this.#send(operations, signal);
    }).finally(close);
  }
}
