import { readIntegrity } from '@env-cli/environments';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';
import type { AuditLog } from './audit-log.ts';

const timeoutMs = 10_000;

/** Raises the alarm `audit-deleted-early` if this member deleted audit records before their time. */
export class EarlyDeletions {
  readonly #member: Member;
  readonly #audit: Pick<AuditLog, 'deletedEarly'>;
  #reported = 0;

  constructor(member: Member, audit: Pick<AuditLog, 'deletedEarly'>) {
    this.#member = member;
    this.#audit = audit;
  }

  /**
   * Raises the alarm for deletions since the last call, unless it is still active. If the cluster is not available, the next call
   * tries again.
   */
  async report(): Promise<void> {
    const { deletedEarly } = this.#audit;
    const { memberId } = this.#member.identity;
    const { appliedIndex: index } = this.#member.view();
    const alarm = { kind: 'raise-alarm', alarm: 'audit-deleted-early', member: memberId, index } as const;
    if (deletedEarly === this.#reported) return;
    const deadline = performance.now() + timeoutMs;
    try {
      const { alarms } = await this.#member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline }, readIntegrity);
      const isActive = alarms.some(({ kind, member }) => kind === alarm.alarm && member === memberId);
      if (!isActive) await this.#member.propose(internalProposal(alarm, { principal: `member ${memberId}` }), deadline);
    } catch (error) {
      if (error instanceof MemberUnavailable) return;
      throw error;
    }
    this.#reported = deletedEarly;
  }
}
