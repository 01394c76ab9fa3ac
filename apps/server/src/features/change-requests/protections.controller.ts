import { isInScope, isSchemaHead, PolicySet, type Protection, unauthenticatedPrincipal } from '@env-cli/environments';
import { awaitProtectedCopies, requireProtectableCopies } from '@env-cli/federation';
import {
  type Protection as ProtectionMessage,
  Protections,
  type ProtectionsDeleteRequest,
  type ProtectionsListRequest,
  type ProtectionsPutRequest,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { waitEndOf } from '../../calls/reads/known-federation.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf } from '../../calls/reads/snapshot.ts';
import { environmentName, namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { seesScope } from '../../calls/rights/policy-demands.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { quickSurvey } from '../regions/status/federation-view.ts';
import { requireProtectedSources } from './protected-sources.ts';

const { typeName: service, method } = Protections;
const strong = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;

/** This many protections of the largest size fit into a response. */
const pageProtectionsMax = 100;

/** The gRPC service `envcli.v1.Protections`. */
@Controller()
export class ProtectionsController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
  ) {}

  @GrpcMethod(service, 'Put')
  async put(request: ProtectionsPutRequest, context: CallContext): Promise<Encoded> {
    const [namespace, put] = [namespaceOf(request), request.protections.map(protectionOf)];
    const body = { kind: 'set-protections', put, remove: [] } as const;
    const metadata = { namespace, session: null, reason: '' };
    await this.writes.check(context, body, metadata);
    if (context.principal === unauthenticatedPrincipal && !put.every(({ isSelfApproved }) => isSelfApproved))
      throw new Refused({ code: 'protection-without-tls' });
    const replaces = await this.reads.readLocal(context, strong, ({ tables }) => {
      const policies = new PolicySet(tables);
      const presentOf = ({ scope }: Protection) =>
        policies.protectionsOf(tables, namespace, scope).find((each) => each.scope === scope);
      return put.some((each) => ![undefined, JSON.stringify(each)].includes(JSON.stringify(presentOf(each))));
    });
    await requireProtectedSources(this.reads, context, namespace, put);
    const local = this.reads.regions?.known.local;
    const copies = local && { local, survey: quickSurvey, namespace, scopes: put.map(({ scope }) => scope) };
    if (copies) await requireProtectableCopies(copies, put);
    const done = await this.writes.propose(context, body, metadata);
    const regionsBehind = copies ? await awaitProtectedCopies(copies, waitEndOf(context) - performance.now()) : [];
    return responseOf(method.put.output, this.reads.headerOf(context, done), {
      changed: done.changed,
      replaced: done.changed && replaces,
      regionsBehind,
    });
  }

  @GrpcMethod(service, 'Delete')
  async delete(request: ProtectionsDeleteRequest, context: CallContext): Promise<Encoded> {
    const body = { kind: 'set-protections', put: [], remove: request.scopes } as const;
    const done = await this.writes.propose(context, body, { namespace: namespaceOf(request), session: null, reason: '' });
    return responseOf(method.delete.output, this.reads.headerOf(context, done), { changed: done.changed });
  }

  @GrpcMethod(service, 'List')
  list(request: ProtectionsListRequest, context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, strong, ({ tables, rights, header }) => {
      const [namespace, { environment, pageToken }, issuer] = [namespaceOf(request), request, issuerOf(this.member)];
      if (environment !== '') environmentName(environment, 'environment');
      const scope: PageScope = { method: 'Protections.List', request: [namespace, environment] };
      const after = pageToken === '' ? null : decodePageToken(issuer, scope, pageToken).after;
      const policies = new PolicySet(tables);
      const heads = policies.heads
        .filter((head) => !isSchemaHead(head) && head.namespace === namespace && (after === null || head.scope > after))
        .filter((head) => (environment === '' || isInScope(head.scope, environment)) && seesScope(rights, namespace, head.scope));
      const page = heads.slice(0, pageProtectionsMax).map((head) => policies.policy(tables, head) as Protection);
      return responseOf(method.list.output, header, {
        protections: page.map(({ approvers, authors, exempt, isSelfApproved, ...rest }) => ({
          scope: rest.scope,
          approvals: rest.approvals,
          approvers: [...approvers],
          authors: [...authors],
          exempt: [...exempt],
          selfApproval: isSelfApproved,
        })),
        nextPageToken:
          page.length < heads.length ? encodePageToken(issuer, scope, { revision: 0, after: page.at(-1)!.scope }) : '',
      });
    });
  }
}

/** The order of the names must not change the protection, because that would make its requests outdated. */
function protectionOf({ scope, approvals, selfApproval, approvers, authors, exempt }: ProtectionMessage): Protection {
  return {
    kind: 'protection',
    name: '',
    scope,
    approvals: approvals < 0 ? 0 : approvals || 1,
    isSelfApproved: selfApproval,
    approvers: sorted(approvers),
    authors: sorted(authors),
    exempt: sorted(exempt),
  };
}

function sorted(names: readonly string[]): string[] {
  return [...new Set(names)].toSorted();
}
