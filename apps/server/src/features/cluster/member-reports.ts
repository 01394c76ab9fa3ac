import { create, fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { ClusterStatusRequestSchema, ClusterStatusResponseSchema, type MemberReportSchema } from '@env-cli/wire';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { forwardedRead, type LeaderCalls } from '../../calls/leader-calls.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import type { MemberView } from '../../member/member.ts';
import { membersOf } from './members.controller.ts';

/** Time limit for the response of a member, in milliseconds. */
const waitMsMax = 2_000;
/** The share of its remaining time for which a call waits, so that a silent member does not make it fail. */
const waitShare = 0.5;
/** Earlier versions understand this request too. */
const statusCall = forwardedRead('/envcli.v1.Cluster/Status', ClusterStatusRequestSchema, create(ClusterStatusRequestSchema));

/** Asks the other members for their status, with the identity of the caller. `own` is the status of this member. */
export function memberReports(
  calls: LeaderCalls,
  view: MemberView,
  own: Encoded,
  caller: CallContext,
): Promise<MessageInitShape<typeof MemberReportSchema>[]> {
  const now = performance.now();
  const context = { ...caller, deadline: now + Math.min(waitMsMax, (caller.deadline - now) * waitShare) };
  return Promise.all(
    membersOf(view).map(async (member) => {
      const isOwn = Number(member.memberId) === view.memberId;
      if (!isOwn && member.apiAddress === '') return { member, error: 'the API address is not known yet' };
      try {
        const bytes = isOwn ? own : await calls.callMember(member.apiAddress, statusCall, context);
        const status = fromBinary(ClusterStatusResponseSchema, bytes);
        // A replacement can have the address of the old member.
        return status.memberId === member.memberId
          ? { member, status }
          : { member, error: `member ${status.memberId} has this address now` };
      } catch (error) {
        return { member, error: error instanceof Refused ? `cannot connect to ${member.apiAddress}` : (error as Error).message };
      }
    }),
  );
}
