import { create, fromBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type AccessDenialsRequest, AccessDenialsRequestSchema, AccessDenialsResponseSchema } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { CallerRights } from '../../calls/rights/caller-rights.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { askMembers } from '../cluster/member-reports.ts';

const service = 'envcli.v1.Access';
const call = forwardedRead(`/${service}/Denials`, AccessDenialsRequestSchema, create(AccessDenialsRequestSchema));

function decode(bytes: Encoded) {
  const { header, denials } = fromBinary(AccessDenialsResponseSchema, bytes);
  return { memberId: header?.memberId ?? 0n, denials };
}

/** `Access.Denials`. */
@Controller()
export class DenialsController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly calls: LeaderCalls,
    @Inject(AccessControl) private readonly access: AccessControl,
  ) {}

  @GrpcMethod(service, 'Denials')
  async denials({ allMembers }: AccessDenialsRequest, context: CallContext): Promise<Encoded> {
    const own = await this.#own(context);
    if (!allMembers) return own;
    const reports = await askMembers(this.calls, this.member, { call, decode, own: Promise.resolve(own) }, context);
    return await this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ header }) =>
      responseOf(AccessDenialsResponseSchema, header, {
        denials: reports.flatMap(({ response }) => response?.denials ?? []),
        uncountedMembers: reports.flatMap((each) =>
          each.response === undefined ? { ...each, memberId: each.member.memberId } : [],
        ),
      }),
    );
  }

  #own(context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, ({ header }) => {
      const { rules, mirrors, denials } = this.access;
      return responseOf(AccessDenialsResponseSchema, header, {
        denials: denials.newest().map(({ identity, demand, isDryRun, count, lastMs }) => ({
          principal: identity.principal,
          verb: demand.verb,
          namespace: demand.namespace,
          environment: demand.name,
          dryRun: isDryRun,
          count: BigInt(count),
          lastTime: timestampFromMs(lastMs),
          granted: new CallerRights(rules, mirrors, identity, () => undefined).meets(demand),
        })),
      });
    });
  }
}
