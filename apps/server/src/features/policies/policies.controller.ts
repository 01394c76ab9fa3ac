import { type Policy, PolicySet } from '@env-cli/environments';
import {
  Policies,
  type PoliciesCheckRequest,
  PoliciesCheckRequestSchema,
  type PoliciesDeleteRequest,
  PoliciesDeleteResponseSchema,
  type PoliciesListRequest,
  PoliciesListRequestSchema,
  type PoliciesPutRequest,
  PoliciesPutResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject, type OnModuleInit } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { forwardedRead } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf } from '../../calls/reads/snapshot.ts';
import { RegionCalls } from '../../calls/regions/region-calls.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { ReadSelection } from '../../calls/requests/selection.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { forScope, isFolder } from '../../calls/rights/demand.ts';
import { requirePolicyControl } from '../../calls/rights/policy-demands.ts';
import type { ProposalResult } from '../../calls/writes/proposal-result.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { respondToCheck } from './check-page.ts';
import { respondToList } from './policy-list.ts';
import { checkedPolicyOf } from './policy-messages.ts';

const service = 'envcli.v1.Policies';

/** The gRPC service `envcli.v1.Policies`. */
@Controller()
export class PoliciesController implements OnModuleInit {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(RegionCalls) private readonly regionCalls: RegionCalls,
  ) {}

  /** Lets other regions forward calls for the placements whose home is here. */
  onModuleInit(): void {
    const { regions } = this.reads;
    if (regions === null) return;
    this.regionCalls.accept(Policies.method.check, async (request, context, { peer }) => {
      await regions.admit(context, selectionOfCheck(request), peer);
      return this.check(request, context);
    });
  }

  @GrpcMethod(service, 'Put')
  async put(request: PoliciesPutRequest, context: CallContext): Promise<Encoded> {
    const policy = await checkedPolicyOf(request.policy);
    const done = await this.#set(context, namespaceOf(request), policy.name, policy);
    return responseOf(PoliciesPutResponseSchema, this.reads.headerOf(context, done), { changed: done.changed });
  }

  @GrpcMethod(service, 'Delete')
  async delete(request: PoliciesDeleteRequest, context: CallContext): Promise<Encoded> {
    const done = await this.#set(context, namespaceOf(request), request.name, null);
    return responseOf(PoliciesDeleteResponseSchema, this.reads.headerOf(context, done), { changed: done.changed });
  }

  @GrpcMethod(service, 'List')
  list(request: PoliciesListRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/List`, PoliciesListRequestSchema, request),
      options: request.options,
      respond: (snapshot) => respondToList(snapshot, request, issuerOf(this.member)),
    });
  }

  @GrpcMethod(service, 'Check')
  async check(request: PoliciesCheckRequest, context: CallContext): Promise<Encoded> {
    const candidate = request.candidate === undefined ? null : await checkedPolicyOf(request.candidate);
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/Check`, PoliciesCheckRequestSchema, request),
      options: request.options,
      select: () => selectionOfCheck(request),
      demandsAtHome: () => [forScope('read', namespaceOf(request), request.scope)],
      respond: (snapshot) => respondToCheck(snapshot, request, candidate, issuerOf(this.member)),
    });
  }

  /** Apply refuses the command if the policy has got another scope since this check of the rights. */
  async #set(context: CallContext, namespace: string, name: string, policy: Policy | null): Promise<ProposalResult> {
    const scopeBefore = await this.reads.readLocal(
      context,
      { freshness: { kind: 'strong' }, appliedIndex: 0 },
      ({ tables }) => new PolicySet(tables).find(namespace, name)?.scope ?? null,
    );
    const check = (): void => requirePolicyControl(this.access.rightsOf(context.identity), namespace, scopeBefore);
    check();
    return this.writes.propose(
      context,
      { kind: 'set-policy', name, policy, scopeBefore },
      { namespace, session: null, reason: '' },
      check,
    );
  }
}

function selectionOfCheck(request: PoliciesCheckRequest): ReadSelection {
  const { scope } = request;
  return { namespace: namespaceOf(request), isPast: false, ...(isFolder(scope) ? { prefix: scope } : { names: [scope] }) };
}
