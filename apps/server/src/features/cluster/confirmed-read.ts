import type { CallContext } from '../../calls/admission/call-context.ts';
import type { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { MemberUnavailable } from '../../member/member.ts';

/** The share of the time limit of a call for which a change waits for a leader. */
const leaderWaitShare = 0.5;

/** The message of a change that no leader accepted. */
export const noLeaderMessage =
  "there is no leader, so nothing was proposed. Start members until a majority runs: 'env-cli cluster status' shows them. " +
  'If their disks are lost, no member can be replaced: see "A lost majority" in docs/operate/operating.md.';

/**
 * Reads a state that the leader has confirmed. Every change of the cluster starts with this step. If it fails, nothing was
 * proposed.
 *
 * The refusal is sent before the deadline of the client, because the client cannot know this by itself.
 */
export async function confirmedRead<T>(reads: Reads, context: CallContext, work: (snapshot: Snapshot) => T): Promise<T> {
  const nowMs = performance.now();
  const deadline = nowMs + (context.deadline - nowMs) * leaderWaitShare;
  try {
    return await reads.readLocal({ ...context, deadline }, { freshness: { kind: 'strong' }, appliedIndex: 0 }, work);
  } catch (error) {
    if (!(error instanceof MemberUnavailable) || !(error.code === 'deadline-exceeded' || error.code === 'no-leader')) throw error;
    throw error.isStalled ? error : new MemberUnavailable('no-leader', noLeaderMessage);
  }
}
