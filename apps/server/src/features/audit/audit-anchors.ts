import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';
import type { AuditLog } from './audit-log.ts';

/**
 * Interval of anchors in milliseconds. An attacker on the machine of the member can remove only the records of this time without
 * notice.
 */
export const anchorIntervalMs = 60_000;
const proposalTimeoutMs = 10_000;

/** Stores the hash of the newest audit record in the cluster once a minute, if there are new records. */
export class AuditAnchors {
  readonly #member: Member;
  readonly #audit: Pick<AuditLog, 'end'>;
  readonly #nowMs: () => number;
  #anchored = 0;
  /** The time of the last anchor, or of the last check without new records. */
  #currentAtMs: number;

  constructor(member: Member, audit: Pick<AuditLog, 'end'>, nowMs: () => number) {
    this.#member = member;
    this.#audit = audit;
    this.#nowMs = nowMs;
    this.#currentAtMs = nowMs();
  }

  /** Proposes an anchor. Resolves after this member has applied it, or if the cluster is not available. */
  async anchor(): Promise<void> {
    const atMs = this.#nowMs();
    const { sequence, hash } = this.#audit.end;
    if (sequence !== this.#anchored) {
      const { memberId } = this.#member.identity;
      const body = { kind: 'anchor-audit', memberId, sequence, hash: new Uint8Array(Buffer.from(hash, 'hex')) } as const;
      const proposal = internalProposal(body, { principal: `member ${memberId}` });
      try {
        await this.#member.propose(proposal, performance.now() + proposalTimeoutMs);
      } catch (error) {
        if (error instanceof MemberUnavailable) return;
        throw error;
      }
      this.#anchored = sequence;
    }
    this.#currentAtMs = atMs;
  }

  figures(): Promise<Record<string, number>> {
    const isCurrent = this.#audit.end.sequence === this.#anchored;
    return Promise.resolve({ audit_unanchored_seconds: isCurrent ? 0 : (this.#nowMs() - this.#currentAtMs) / 1_000 });
  }
}
