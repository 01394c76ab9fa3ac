import { create, fromBinary } from '@bufbuild/protobuf';
import { type ClusterCallersRequest, ClusterCallersRequestSchema, ClusterCallersResponseSchema } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { forwardedRead, LeaderCalls } from '../../../calls/leader-calls.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { MEMBER, type Member } from '../../../member/member.ts';
import { askMembers } from '../member-reports.ts';
import { isBlockable } from './block-advice.ts';
import { type CallerRow, heaviest, merged } from './caller-rows.ts';
import { MemberCallers } from './member-callers.ts';

/** Rows for each figure. A member reports more, so that the sums include callers that are spread over the members. */
const rowsMax = { cluster: 5, member: 50 } as const;

const service = 'envcli.v1.Cluster';
const call = forwardedRead(
  `/${service}/Callers`,
  ClusterCallersRequestSchema,
  create(ClusterCallersRequestSchema, { onlyMember: true }),
);
const decode = (bytes: Encoded) => fromBinary(ClusterCallersResponseSchema, bytes);

/** `Cluster.Callers`. */
@Controller()
export class CallersController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly calls: LeaderCalls,
    @Inject(MemberCallers) private readonly own: MemberCallers,
  ) {}

  @GrpcMethod(service, 'Callers')
  async callers({ onlyMember }: ClusterCallersRequest, context: CallContext): Promise<Encoded> {
    const respond = (rows: readonly CallerRow[], uncountedMembers: { memberId: bigint; error: string }[] = []) =>
      this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ header, rights }) =>
        responseOf(ClusterCallersResponseSchema, header, {
          memberId: BigInt(this.member.identity.memberId),
          callers: rows.map((row) => ({ ...row, blockable: isBlockable(row.name, rights) })),
          uncountedMembers,
        }),
      );
    const own = await respond(heaviest(this.own.rows(), rowsMax.member));
    if (onlyMember) return own;
    const reports = await askMembers(this.calls, this.member, { call, decode, own: Promise.resolve(own) }, context);
    return await respond(
      heaviest(merged(reports.flatMap(({ response }) => response?.callers ?? [])), rowsMax.cluster),
      reports.flatMap((report) => (report.response === undefined ? { ...report, memberId: report.member.memberId } : [])),
    );
  }
}
