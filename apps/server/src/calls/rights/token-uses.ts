import { readTokenUse, tokenUsesMax } from '@env-cli/access';
import type { ReadTables } from '@env-cli/keyspace';

import { type Member, MemberUnavailable } from '../../member/member.ts';
import { internalProposal } from '../requests/internal-proposal.ts';

const dayMs = 86_400_000;
/** Interval in milliseconds at which the member stores new uses. A crash can lose the uses of this time. */
const writeIntervalMs = 600_000;
const timeoutMs = 10_000;
/** A member that stops has no majority if the others stop too. */
const stopTimeoutMs = 500;

/**
 * Stores the day on which each service token was last used. The cluster gets it once a day for each token, with many tokens in one
 * command, so that calls cause no writes.
 */
export class TokenUses {
  readonly #member: Member;
  readonly #nowMs: () => number;
  readonly #used = new Set<string>();
  readonly #timer: NodeJS.Timeout;

  constructor(member: Member, nowMs: () => number = () => Date.now()) {
    this.#member = member;
    this.#nowMs = nowMs;
    this.#timer = setInterval(() => void this.write(), writeIntervalMs);
  }

  /** Called for each call with a token. */
  add(id: string): void {
    this.#used.add(id);
  }

  /** Whether this member has a use that the cluster can lack. */
  has(id: string): boolean {
    return this.#used.has(id);
  }

  /** The start of the day of the last use, including the uses that this member has yet to store. */
  lastDayOf(tables: ReadTables, id: string): number | null {
    return this.#used.has(id) ? this.#today() : readTokenUse(tables, id);
  }

  /** Stores the uses that the cluster does not have for this day. If it is not available, the next call tries again. */
  async write(limitMs = timeoutMs): Promise<void> {
    const today = this.#today();
    const used = [...this.#used];
    try {
      for (let from = 0; from < used.length; from += tokenUsesMax) {
        const some = used.slice(from, from + tokenUsesMax);
        const deadline = performance.now() + limitMs;
        const ids = await this.#member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline }, (tables) =>
          some.filter((id) => readTokenUse(tables, id) !== today),
        );
        const body = { kind: 'record-token-uses', ids } as const;
        if (ids.length > 0) await this.#member.propose(internalProposal(body, { principal: 'token uses' }), deadline);
        for (const id of some) this.#used.delete(id);
      }
    } catch (error) {
      if (!(error instanceof MemberUnavailable)) throw error;
    }
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.write(stopTimeoutMs);
  }

  #today(): number {
    return Math.floor(this.#nowMs() / dayMs) * dayMs;
  }
}
