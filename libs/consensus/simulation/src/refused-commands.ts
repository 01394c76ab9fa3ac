import { decodeEntryData, requestIdOf } from '@env-cli/environments';
import type { Entry, Term } from '@env-cli/raft';

import { Violation } from './checks.ts';

/**
 * Checks that refused commands are never applied. For each command without a result, a member reports either an unknown outcome
 * or a refusal. A client without a session retries a refused command, so a wrong refusal would apply the command twice.
 */
export class RefusedCommands {
  readonly #committed = new Set<number>();
  readonly #lost = new Map<number, string>();
  #seenIndex = 0;

  /** Records committed entries. Request counters are unique within a run. */
  committed(entries: readonly Entry[]): void {
    for (const { index, kind, data } of entries) {
      if (index <= this.#seenIndex) continue;
      this.#seenIndex = index;
      if (kind !== 'command') continue;
      for (const command of decodeEntryData(data).commands) {
        const { counter } = requestIdOf(command)!;
        this.#committed.add(counter);
        this.#check(counter);
      }
    }
  }

  /** Records that a client received a refusal of its command. */
  refused(counter: number, why: string): void {
    this.#lost.set(counter, why);
    this.#check(counter);
  }

  #check(counter: number): void {
    const why = this.#lost.get(counter);
    if (why === undefined || !this.#committed.has(counter)) return;
    throw new Violation('a refused command is never applied', `command ${counter} was refused (${why}) and is committed`);
  }
}

/** The forwarded commands of one incarnation of a member, as its API thread knows them (`Origin.forwarded`). */
export class Forwarded {
  readonly #terms = new Map<number, Term>();

  sent(counters: readonly number[], term: Term): void {
    for (const counter of counters) this.#terms.set(counter, term);
  }

  complete(counter: number): void {
    this.#terms.delete(counter);
  }

  /** An entry of this term was applied. Returns the commands that were forwarded for an earlier term and have no result. */
  settledBy(term: Term): number[] {
    const settled = [...this.#terms].filter(([, forwardTerm]) => forwardTerm < term).map(([counter]) => counter);
    for (const counter of settled) this.#terms.delete(counter);
    return settled;
  }

  /** After a crash or the installation of a snapshot, results may be missing. */
  forget(): void {
    this.#terms.clear();
  }
}
