import { readProgress } from '@env-cli/keyspace';

import type { Log } from '../../base/observability/log.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { proposalResultOf } from '../../calls/writes/proposal-result.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';

const attemptMs = 5_000;
const waitMs = 250;

/**
 * Switches access control on with one administrator, or with none if `name` is empty, unless the cluster has had access rules before. The member must not serve
 * clients earlier, so this waits for a leader. It ends early if `stopping` aborts.
 */
export async function ensureFirstAdmin(member: Member, name: string, log: Log, stopping: AbortSignal): Promise<void> {
  const grant = { subject: name, role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const;
  const edits = [...(name === '' ? [] : [{ kind: 'give', grant } as const]), { kind: 'set-mode', mode: 'on' }] as const;
  const principal = `member ${member.identity.memberId}`;
  // A member that knows rules can start without a majority.
  if ((await versionIn(member, 'any', performance.now() + attemptMs).catch(() => 0)) > 0) return;
  while (!stopping.aborted) {
    const deadline = performance.now() + attemptMs;
    try {
      if ((await versionIn(member, 'strong', deadline)) > 0) return;
      const proposal = internalProposal({ kind: 'change-access', version: null, edits }, { principal, reason: 'first_admin' });
      proposalResultOf(await member.propose(proposal, deadline), 0);
      if (name !== '') log.info({ admin: name }, 'access control is on, with one administrator');
      return;
    } catch (error) {
      if (!(error instanceof MemberUnavailable) && !(error instanceof Refused)) throw error;
      // There is no leader yet, the cluster is not bootstrapped, or the result is unknown. All members propose the same rules.
      await new Promise((done) => setTimeout(done, waitMs));
    }
  }
}

function versionIn(member: Member, kind: 'any' | 'strong', deadline: number): Promise<number> {
  return member.read({ freshness: { kind }, appliedIndex: 0, deadline }, (tables) => readProgress(tables).accessVersion);
}
