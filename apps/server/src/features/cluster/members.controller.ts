import type { DescMessage, MessageShape } from '@bufbuild/protobuf';
import { readRoster } from '@env-cli/keyspace';
import {
  type ClusterAddMemberRequest,
  ClusterAddMemberRequestSchema,
  ClusterAddMemberResponseSchema,
  type ClusterChangeMembersRequest,
  ClusterChangeMembersRequestSchema,
  ClusterChangeMembersResponseSchema,
  type ClusterMembersRequest,
  ClusterMembersResponseSchema,
  type ClusterPromoteMemberRequest,
  ClusterPromoteMemberRequestSchema,
  ClusterPromoteMemberResponseSchema,
  type ClusterRemoveMemberRequest,
  ClusterRemoveMemberRequestSchema,
  ClusterRemoveMemberResponseSchema,
  type ClusterReplaceMemberRequest,
  ClusterReplaceMemberRequestSchema,
  ClusterReplaceMemberResponseSchema,
  type ClusterTransferLeaderRequest,
  ClusterTransferLeaderRequestSchema,
  ClusterTransferLeaderResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { type ForwardedCall, forwardedChange, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { MEMBER, type Member, type MemberView } from '../../member/member.ts';
import { roleOf } from './member-roles.ts';
import { type MembersChange, Membership, type NewMember } from './membership.ts';

const service = 'envcli.v1.Cluster';
const anyState = { freshness: { kind: 'any' }, appliedIndex: 0 } as const;

type MembersResponseSchema =
  | typeof ClusterAddMemberResponseSchema
  | typeof ClusterPromoteMemberResponseSchema
  | typeof ClusterReplaceMemberResponseSchema
  | typeof ClusterRemoveMemberResponseSchema
  | typeof ClusterChangeMembersResponseSchema;

/** The methods of `envcli.v1.Cluster` for members. The leader executes all changes. */
@Controller()
export class MembersController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(Membership) private readonly membership: Membership,
  ) {}

  @GrpcMethod(service, 'Members')
  members(_request: ClusterMembersRequest, context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, anyState, ({ header, tables }) =>
      responseOf(ClusterMembersResponseSchema, header, {
        members: membersOf(this.member.view()),
        highestMemberId: BigInt(readRoster(tables).memberIdLast),
      }),
    );
  }

  @GrpcMethod(service, 'AddMember')
  addMember(request: ClusterAddMemberRequest, context: CallContext): Promise<Encoded> {
    const forwardedRequest = forwardedCall('AddMember', ClusterAddMemberRequestSchema, request);
    const change = { add: [newMemberOf(request)], remove: [], force: request.force };
    return this.#changeMembers(context, forwardedRequest, change, ClusterAddMemberResponseSchema);
  }

  @GrpcMethod(service, 'ReplaceMember')
  replaceMember(request: ClusterReplaceMemberRequest, context: CallContext): Promise<Encoded> {
    const forwardedRequest = forwardedCall('ReplaceMember', ClusterReplaceMemberRequestSchema, request);
    const replaces = memberIdOf(request.memberId, 'member_id');
    const memberId = memberIdOf(request.newMemberId, 'new_member_id');
    const change = {
      add: [{ memberId, address: request.peerAddress, learner: false, replaces }],
      remove: [],
      force: request.force,
    };
    return this.#changeMembers(context, forwardedRequest, change, ClusterReplaceMemberResponseSchema);
  }

  @GrpcMethod(service, 'PromoteMember')
  promoteMember(request: ClusterPromoteMemberRequest, context: CallContext): Promise<Encoded> {
    const memberId = memberIdOf(request.memberId);
    return this.#atLeader(context, forwardedCall('PromoteMember', ClusterPromoteMemberRequestSchema, request), async () => {
      await this.membership.promote(context, memberId, request.force);
      return this.#membersResponse(context, ClusterPromoteMemberResponseSchema);
    });
  }

  @GrpcMethod(service, 'RemoveMember')
  removeMember(request: ClusterRemoveMemberRequest, context: CallContext): Promise<Encoded> {
    const forwardedRequest = forwardedCall('RemoveMember', ClusterRemoveMemberRequestSchema, request);
    const change = { add: [], remove: [memberIdOf(request.memberId)], force: request.force };
    return this.#changeMembers(context, forwardedRequest, change, ClusterRemoveMemberResponseSchema);
  }

  @GrpcMethod(service, 'ChangeMembers')
  changeMembers(request: ClusterChangeMembersRequest, context: CallContext): Promise<Encoded> {
    const forwardedRequest = forwardedCall('ChangeMembers', ClusterChangeMembersRequestSchema, request);
    const change = {
      add: request.add.map(newMemberOf),
      remove: request.remove.map((requested) => memberIdOf(requested, 'remove')),
      force: request.force,
    };
    return this.#changeMembers(context, forwardedRequest, change, ClusterChangeMembersResponseSchema);
  }

  @GrpcMethod(service, 'TransferLeader')
  transferLeader(request: ClusterTransferLeaderRequest, context: CallContext): Promise<Encoded> {
    const to = request.memberId === 0n ? null : memberIdOf(request.memberId);
    return this.#atLeader(context, forwardedCall('TransferLeader', ClusterTransferLeaderRequestSchema, request), async () => {
      const leaderId = await this.membership.transferLeadership(context, to);
      const { header } = await this.#header(context);
      return responseOf(ClusterTransferLeaderResponseSchema, header, { leaderId: BigInt(leaderId) });
    });
  }

  /**
   * Executes a change at the leader. A leader that is removed transfers leadership first, and the new leader executes the change.
   */
  #changeMembers(
    context: CallContext,
    call: ForwardedCall,
    change: MembersChange,
    schema: MembersResponseSchema,
  ): Promise<Encoded> {
    return this.#atLeader(context, call, async () => {
      const leader = await this.membership.change(context, change);
      return leader === null ? this.#membersResponse(context, schema) : this.leader.forward(leader, call, context);
    });
  }

  /** Executes a call here if this member is the leader or knows none. Otherwise it forwards the call to the leader. */
  #atLeader(context: CallContext, call: ForwardedCall, work: () => Promise<Encoded>): Promise<Encoded> {
    const leader = this.leader.addressFor(context);
    return leader === null ? work() : this.leader.forward(leader, call, context);
  }

  /** Returns the members, as this member sees them. */
  async #membersResponse(context: CallContext, schema: MembersResponseSchema): Promise<Encoded> {
    const { header } = await this.#header(context);
    // All these responses have the same two fields.
    return responseOf(schema as typeof ClusterChangeMembersResponseSchema, header, {
      members: membersOf(this.member.view()),
    });
  }

  #header(context: CallContext) {
    return this.reads.readLocal(context, anyState, (snapshot) => snapshot);
  }
}

function forwardedCall<Desc extends DescMessage>(method: string, schema: Desc, request: MessageShape<Desc>): ForwardedCall {
  return forwardedChange(`/${service}/${method}`, schema, request);
}

/** Returns the members for the API. */
export function membersOf(view: MemberView) {
  return view.members
    .map((peer) => ({
      memberId: BigInt(peer.memberId),
      peerAddress: peer.peerAddress,
      apiAddress: peer.apiAddress ?? '',
      role: roleOf(peer, view),
      replaces: BigInt(peer.replaces ?? 0),
      connected: peer.connected || peer.memberId === view.memberId,
      featureLevelMax: peer.featureLevelMax ?? 0,
      region: peer.location?.region ?? '',
      zone: peer.location?.zone ?? '',
    }))
    .toSorted((a, b) => Number(a.memberId - b.memberId));
}

function newMemberOf(requested: {
  readonly memberId: bigint;
  readonly peerAddress: string;
  readonly learner: boolean;
}): NewMember {
  return {
    memberId: memberIdOf(requested.memberId),
    address: requested.peerAddress,
    learner: requested.learner,
    replaces: null,
  };
}

function memberIdOf(requested: bigint, field = 'member_id'): number {
  if (requested >= 1n && requested <= 0xffff_ffffn) return Number(requested);
  throw new Refused({
    code: 'invalid',
    field,
    problem: 'must be a member id from 1 to 4294967295',
  });
}
