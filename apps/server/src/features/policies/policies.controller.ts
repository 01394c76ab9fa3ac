import { fromBinary } from '@bufbuild/protobuf';
import { isHome } from '@env-cli/regions';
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

import { afterCommit, type CallContext } from '../../calls/admission/call-context.ts';
import { type ForwardedCall, forwardedChange, forwardedRead } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf, type Snapshot } from '../../calls/reads/snapshot.ts';
import { visiblePlacements } from '../../calls/regions/copy-read.ts';
import { isServedElsewhere, placementsOfOneHome } from '../../calls/regions/placed-names.ts';
import { type Hop, RegionCalls } from '../../calls/regions/region-calls.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { ReadSelection } from '../../calls/requests/selection.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { forScope, isFolder } from '../../calls/rights/demand.ts';
import { requireFreePolicyName, requirePolicyControl } from '../../calls/rights/policy-demands.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { respondToCheck } from './check-page.ts';
import { forwardPolicy, type PolicyChange, routeOfPolicy } from './policy-homes.ts';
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
    this.regionCalls.accept(Policies.method.put, (request, context, hop) => this.#put(request, context, hop));
    this.regionCalls.accept(Policies.method.delete, (request, context, hop) => this.#delete(request, context, hop));
    this.regionCalls.accept(Policies.method.list, async (request, context, { peer }) => {
      await regions.admit(context, selectionOfList(request), peer);
      return this.list(request, context);
    });
    this.regionCalls.accept(Policies.method.check, async (request, context, { peer }) => {
      await regions.admit(context, selectionOfCheck(request), peer);
      return this.check(request, context);
    });
  }

  @GrpcMethod(service, 'Put')
  put(request: PoliciesPutRequest, context: CallContext): Promise<Encoded> {
    return this.#put(request, context);
  }

  @GrpcMethod(service, 'Delete')
  delete(request: PoliciesDeleteRequest, context: CallContext): Promise<Encoded> {
    return this.#delete(request, context);
  }

  @GrpcMethod(service, 'List')
  list(request: PoliciesListRequest, context: CallContext): Promise<Encoded> {
    return this.reads.serve(context, {
      ...forwardedRead(`/${service}/List`, PoliciesListRequestSchema, request),
      options: request.options,
      select: () => selectionOfList(request),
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
      respond: (snapshot) =>
        respondToCheck(snapshot, request, candidate, issuerOf(this.member), this.#remotePrefixes(snapshot, request)),
    });
  }

  #remotePrefixes({ tables, rights }: Snapshot, request: PoliciesCheckRequest): string[] {
    const federation = this.reads.regions?.known.in(tables);
    if (!federation) return [];
    const remote = visiblePlacements(federation, selectionOfCheck(request), rights).filter(
      (placed) => !isHome(federation, placed),
    );
    return [...new Set(remote.map(({ placement }) => placement.prefix))].toSorted();
  }

  async #put(request: PoliciesPutRequest, context: CallContext, hop?: Hop): Promise<Encoded> {
    const policy = await checkedPolicyOf(request.policy);
    const call = forwardedChange(context.path, Policies.method.put.input, request);
    return this.#set(context, { namespace: namespaceOf(request), name: policy.name, policy, hop }, call);
  }

  #delete(request: PoliciesDeleteRequest, context: CallContext, hop?: Hop): Promise<Encoded> {
    const call = forwardedChange(context.path, Policies.method.delete.input, request);
    return this.#set(context, { namespace: namespaceOf(request), name: request.name, policy: null, hop }, call);
  }

  /** Apply refuses the command if the policy has got another scope since this check of the rights. */
  async #set(context: CallContext, change: PolicyChange, call: ForwardedCall): Promise<Encoded> {
    const { namespace, name, policy } = change;
    const known = this.reads.regions?.known;
    const schema = policy === null ? PoliciesDeleteResponseSchema : PoliciesPutResponseSchema;
    const { scopeBefore, remote } = await this.reads.readLocal(
      context,
      { freshness: { kind: 'strong' }, appliedIndex: 0 },
      ({ tables }) => routeOfPolicy(tables, known?.in(tables) ?? null, change),
    );
    // A region without a copy does not know which policy of the placement the change replaces.
    const replaced = remote !== null && remote.holding.kind !== 'copy' ? remote.placement.prefix : scopeBefore;
    const requireRight = policy !== null && replaced === scopeBefore ? requireFreePolicyName : requirePolicyControl;
    const check = (): void => requireRight(this.access.rightsOf(context.identity), namespace, replaced);
    check();
    if (remote !== null) {
      const { changed } = fromBinary(
        schema,
        await forwardPolicy({ known: known!, calls: this.regionCalls }, context, call, remote),
      );
      return this.reads.readLocal(afterCommit(context), { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ header }) =>
        responseOf(schema, header, { changed }),
      );
    }
    const done = await this.writes.propose(
      context,
      { kind: 'set-policy', name, policy, scopeBefore },
      { namespace, session: null, reason: '' },
      check,
    );
    return responseOf(schema, this.reads.headerOf(context, done), { changed: done.changed });
  }
}

function selectionOfList(request: PoliciesListRequest): ReadSelection {
  return { namespace: namespaceOf(request), isPast: false, names: request.environment === '' ? [] : [request.environment] };
}

function selectionOfCheck(request: PoliciesCheckRequest): ReadSelection {
  const { scope } = request;
  const selection = { namespace: namespaceOf(request), ...(isFolder(scope) ? { prefix: scope } : { names: [scope] }) };
  return {
    ...selection,
    isPast: false,
    // The check of a candidate reports no frozen environments.
    needsHome: request.candidate === undefined,
    skips: (federation, placed) => isServedElsewhere(federation, placed) && placementsOfOneHome(federation, selection) === null,
  };
}
