import type { MemberId } from './entry.ts';
import type { MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';
import type { ReadReply, ReadRequest } from './message.ts';
import { addRead } from './rounds.ts';

/** Requests a read index for this member. */
export function onRead(member: MemberState, id: number): void {
  const { role, limits, out, readRequests } = member;
  const leader = leaderOf(member);
  if (leader === null) return out.push({ kind: 'read-refused', id, refusal: { code: 'no-leader' } });
  const waiting = role.kind === 'leader' ? role.reads.waiting : readRequests.waiting;
  if (waiting >= limits.readsWaitingMax) {
    return out.push({ kind: 'read-refused', id, refusal: { code: 'too-many-reads', limit: limits.readsWaitingMax } });
  }
  if (role.kind === 'leader') return addRead(member, role, { requester: null, id });
  readRequests.add(id);
  if (readRequests.needsRequest) requestRead(member, leader);
}

/** Sends one request for all pending reads. */
function requestRead(member: MemberState, leader: MemberId): void {
  member.out.send(leader, { kind: 'read-request', term: member.term, id: member.readRequests.send() });
}

/** Repeats the request once per heartbeat interval with a new id, because the request or its reply may be lost. */
export function retryReads(member: MemberState): void {
  const leader = leaderOf(member);
  if (leader !== null && member.readRequests.waiting > 0) requestRead(member, leader);
}

/** Handles the request of a follower. Ignores the request above the limit, because the follower retries. */
export function onReadRequest(member: MemberState, from: MemberId, { id }: ReadRequest): void {
  const { role } = member;
  if (role.kind === 'leader' && role.reads.waiting < member.limits.readsWaitingMax)
    addRead(member, role, { requester: from, id });
}

export function onReadReply(member: MemberState, { id: request, index }: ReadReply): void {
  for (const id of member.readRequests.complete(request)) member.out.push({ kind: 'read-ready', id, index });
  const leader = leaderOf(member);
  if (leader !== null && member.readRequests.needsRequest) requestRead(member, leader);
}
