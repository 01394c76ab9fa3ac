import { create, fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { ClusterStatusRequestSchema, ClusterStatusResponseSchema, type MemberReportSchema, SilenceReason } from '@env-cli/wire';
import { status } from '@grpc/grpc-js';

import { every } from '../../base/services.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { ForwardedStatus } from '../../calls/errors/faults.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { codeIn } from '../../calls/errors/status.ts';
import { type ForwardedCall, forwardedRead, type LeaderCalls } from '../../calls/leader-calls.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import type { Member } from '../../member/member.ts';
import { membersOf } from './members.controller.ts';

/** The wait for a member that is not connected as a peer, and for all if the call has no deadline, in milliseconds. */
const shortWaitMs = 2_000;
/** The share of its remaining time for which a call waits, so that a silent member does not make it fail. */
const waitShare = 0.5;
const statusCall = forwardedRead('/envcli.v1.Cluster/Status', ClusterStatusRequestSchema, create(ClusterStatusRequestSchema));

type Report<Response> = { readonly member: ReturnType<typeof membersOf>[number] } & (
  | { readonly response: Response }
  | { readonly response?: undefined; readonly error: string; readonly silence: SilenceReason; readonly earlierVersion?: boolean }
);

interface Question<Response> {
  readonly call: ForwardedCall;
  readonly decode: (bytes: Encoded) => Response;
  /** The response of this member. */
  readonly own: Promise<Encoded>;
}

/** Asks the other members for their status, with the identity of the caller. `own` is the status of this member. */
export async function memberReports(
  calls: LeaderCalls,
  self: Pick<Member, 'view'>,
  own: Promise<Encoded>,
  caller: CallContext,
): Promise<MessageInitShape<typeof MemberReportSchema>[]> {
  const reports = await askMembers(
    calls,
    self,
    { call: statusCall, decode: (bytes) => fromBinary(ClusterStatusResponseSchema, bytes), own },
    caller,
  );
  return reports.map((report) => (report.response === undefined ? report : { member: report.member, status: report.response }));
}

/** Sends a call to all other members, with the identity of the caller. Returns one report for each member, including this one. */
export async function askMembers<Response extends { readonly memberId: bigint }>(
  calls: LeaderCalls,
  self: Pick<Member, 'view'>,
  { call, decode, own }: Question<Response>,
  caller: CallContext,
): Promise<Report<Response>[]> {
  const view = self.view();
  const now = performance.now();
  const waitMs = Math.min(caller.hasDeadline ? Infinity : shortWaitMs, (caller.deadline - now) * waitShare);
  const ask = async (memberId: number, address: string): Promise<Encoded> => {
    let isGone = false;
    // A busy member stays connected as a peer, and gets the whole wait.
    const onCancelled = (cancel: () => void): (() => void) => {
      const stopListening = caller.onCancelled(cancel);
      const stopLooking = every(shortWaitMs, () => {
        isGone = !self.view().members.some((peer) => peer.memberId === memberId && peer.connected);
        if (isGone) cancel();
      });
      return () => {
        stopListening();
        stopLooking();
      };
    };
    return await calls.callMember(address, call, { ...caller, deadline: now + waitMs, onCancelled }).catch((error: unknown) => {
      if (isGone) throw new Error(`${address} does not respond`);
      throw error;
    });
  };
  const reports = await Promise.all(
    membersOf(view).map(async (member): Promise<Report<Response>> => {
      const memberId = Number(member.memberId);
      const isOwn = memberId === view.memberId;
      if (!isOwn && member.apiAddress === '')
        return { member, error: 'the API address is not known yet', silence: SilenceReason.NO_API };
      try {
        const bytes = await (isOwn ? own : ask(memberId, member.apiAddress));
        const response = decode(bytes);
        // A replacement can have the address of the old member.
        return response.memberId === member.memberId
          ? { member, response }
          : { member, error: `member ${response.memberId} has this address now`, silence: SilenceReason.NO_API };
      } catch (error) {
        if (isOwn || !(error instanceof Refused)) {
          const silence = isLate(error) ? SilenceReason.LATE : SilenceReason.OTHER;
          return { member, error: (error as Error).message, silence };
        }
        return error.refusal.code === 'leader-earlier'
          ? { member, error: 'it runs an earlier version', silence: SilenceReason.OTHER, earlierVersion: true }
          : { member, error: `cannot connect to ${member.apiAddress}`, silence: SilenceReason.NO_API };
      }
    }),
  );
  // A member that has just frozen loses its connection during the wait.
  const present = new Map(membersOf(self.view()).map((member) => [member.memberId, member]));
  return reports.map((report) => ({ ...report, member: present.get(report.member.memberId) ?? report.member }));
}

/** A status without details comes from the connection, and not from the other member. */
function isLate(error: unknown): boolean {
  return (
    error instanceof ForwardedStatus && codeIn(error.status) === status.DEADLINE_EXCEEDED && error.status.details.length === 0
  );
}
