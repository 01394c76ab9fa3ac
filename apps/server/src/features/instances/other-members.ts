import { fromBinary } from '@bufbuild/protobuf';
import { type InstancesRequest, InstancesRequestSchema, InstancesResponseSchema } from '@env-cli/wire';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { reasonOf } from '../../calls/errors/error-reason.ts';
import { forwardedRead, type LeaderCalls } from '../../calls/leader-calls.ts';
import type { MemberView } from '../../member/member.ts';
import type { MemberReport } from './member-report.ts';

/** Time limit for the response of a member, in milliseconds. */
const waitMsMax = 3_000;
/** The share of its remaining time for which a call waits, so that a silent member does not make it fail. */
const waitShare = 0.5;

/** Asks the other members for their reports, with the identity of the caller. Never rejects. */
export function reportsOfOthers(
  calls: Pick<LeaderCalls, 'callMember'>,
  view: MemberView,
  request: InstancesRequest,
  caller: CallContext,
): Promise<MemberReport[]> {
  const now = performance.now();
  const context = { ...caller, deadline: now + Math.min(waitMsMax, (caller.deadline - now) * waitShare) };
  const call = forwardedRead('/envcli.v1.Environments/Instances', InstancesRequestSchema, request);
  const others = view.members.filter(({ memberId }) => memberId !== view.memberId);
  return Promise.all(
    others.map(async ({ memberId, apiAddress }) => {
      const missing = (problem: string): MemberReport => ({ sightings: [], incomplete: [`member ${memberId} ${problem}`] });
      if (apiAddress === null) return missing('does not respond');
      try {
        const { header, memberReport } = fromBinary(InstancesResponseSchema, await calls.callMember(apiAddress, call, context));
        // A replacement can have the address of the old member.
        if (Number(header?.memberId) !== memberId) return missing('does not respond');
        return JSON.parse(new TextDecoder().decode(memberReport)) as MemberReport;
      } catch (error) {
        return missing(reasonOf(error) === 'EARLIER_VERSION' ? 'runs an earlier version' : 'does not respond');
      }
    }),
  );
}
