import type { HoldingReport } from '@env-cli/federation';
import { type ConflictId, type Federation, FederationReader, overlaps, type Scope, standingOf } from '@env-cli/regions';
import {
  Regions,
  type RegionsDismissConflictsRequest,
  type RegionsGetConflictRequest,
  type RegionsListConflictsRequest,
  type RegionsTakeConflictRequest,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { decodePageToken, encodePageToken, type PageScope } from '../../../calls/cursors/page-token.ts';
import { reasonOf } from '../../../calls/errors/error-reason.ts';
import { invalid, Refused } from '../../../calls/errors/refusal.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { headerOf, issuerOf } from '../../../calls/reads/snapshot.ts';
import { type MemberRegion, REGION } from '../../../calls/regions/region.ts';
import { pageSize } from '../../../calls/requests/integers.ts';
import { environmentName, namePrefix, namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { viewOf } from '../../../calls/responses/environment-writer.ts';
import type { Header } from '../../../calls/responses/response-header.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { demandsOfWrite } from '../../../calls/rights/environment-demands.ts';
import { Writes } from '../../../calls/writes/writes.ts';
import { MEMBER, type Member, MemberUnavailable } from '../../../member/member.ts';
import { quickSurvey } from '../status/federation-view.ts';
import { conflictMessage, conflictPage, requireConflict } from './conflict-pages.ts';
import { conflictResponse } from './conflict-response.ts';
import { conflictWrite, requireWayToHome, undismissed } from './conflict-write.ts';
import { lostStateOf } from './lost-state.ts';

const { typeName: service, method } = Regions;
const newest = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;
const listSize = { default: 100, max: 1_000 } as const;

/** The methods of `envcli.v1.Regions` for the conflicts of this region. */
@Controller()
export class ConflictsController {
  readonly #reader = new FederationReader();

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(REGION) private readonly region: MemberRegion | null,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
  ) {}

  @GrpcMethod(service, 'ListConflicts')
  async listConflicts(request: RegionsListConflictsRequest, context: CallContext): Promise<Encoded> {
    const scope = { namespace: namespaceOf(request), prefix: namePrefix(request.prefix, 'prefix') };
    const rowsMax = pageSize(request.pageSize, listSize.default, listSize.max);
    const issuer = issuerOf(this.member);
    const pages: PageScope = { method: 'Regions.ListConflicts', request: [scope.namespace, scope.prefix] };
    const from = request.pageToken === '' ? null : decodePageToken(issuer, pages, request.pageToken);
    const after = from && { name: environmentName(from.after, 'page_token'), revision: from.revision };
    const { header, rights, federation, conflicts, isLast } = await this.reads.readLocal(context, newest, (snapshot) => ({
      header: snapshot.header,
      rights: snapshot.rights,
      federation: this.#reader.read(snapshot.tables),
      ...conflictPage(snapshot, scope, { after, rowsMax }),
    }));
    const last = conflicts.at(-1)!;
    const end = isLast
      ? await this.#elsewhere(federation, scope, rights)
      : { nextPageToken: encodePageToken(issuer, pages, { after: last.name, revision: last.revision }) };
    return responseOf(method.listConflicts.output, header, { conflicts: conflicts.map(conflictMessage), ...end });
  }

  @GrpcMethod(service, 'GetConflict')
  getConflict(request: RegionsGetConflictRequest, context: CallContext): Promise<Encoded> {
    return this.reads.readLocal(context, newest, (snapshot) => {
      const conflict = requireConflict(snapshot.tables, namespaceOf(request), request.id);
      return conflictResponse(
        snapshot,
        lostStateOf(snapshot, this.#reader.read(snapshot.tables), conflict),
        viewOf(request.view, 'view'),
      );
    });
  }

  @GrpcMethod(service, 'TakeConflict')
  async takeConflict(request: RegionsTakeConflictRequest, context: CallContext): Promise<Encoded> {
    const namespace = namespaceOf(request);
    const taken = await this.reads.readLocal(context, newest, (snapshot) => {
      const conflict = requireConflict(snapshot.tables, namespace, request.id);
      const federation = this.#reader.read(snapshot.tables);
      if (federation !== null) requireWayToHome(federation, conflict);
      const write = conflictWrite(lostStateOf(snapshot, federation, conflict), snapshot.secrets, request);
      snapshot.rights.require((mirrors) => demandsOfWrite(write, mirrors));
      return { conflict, write };
    });
    const { changed } = await this.writes.write(context, taken.write).catch((error: unknown) => {
      // Only a write that removes something needs the environment.
      if (reasonOf(error) === 'ENVIRONMENT_NOT_FOUND') return { changed: false };
      throw error;
    });
    const header = await this.#dismiss(context, namespace, [taken.conflict]).catch((error: unknown) => {
      // Its reason would tell the client that nothing was executed, and a second attempt would replace the writes in between.
      throw changed && (error instanceof Refused || error instanceof MemberUnavailable) ? undismissed(taken.conflict) : error;
    });
    return responseOf(method.takeConflict.output, header, { changed });
  }

  @GrpcMethod(service, 'DismissConflicts')
  async dismissConflicts(request: RegionsDismissConflictsRequest, context: CallContext): Promise<Encoded> {
    const namespace = namespaceOf(request);
    if (request.ids.length === 0) throw invalid('ids', 'must name at least one conflict');
    const conflicts = await this.reads.readLocal(context, newest, ({ tables }) =>
      request.ids.map((id) => requireConflict(tables, namespace, id)),
    );
    return responseOf(method.dismissConflicts.output, await this.#dismiss(context, namespace, conflicts), {});
  }

  async #dismiss(context: CallContext, namespace: string, ids: readonly ConflictId[]): Promise<Header> {
    const body = { kind: 'dismiss-conflicts', conflicts: ids.map(({ name, revision }) => ({ name, revision })) } as const;
    const { appliedIndex, revision } = await this.writes.propose(context, body, { namespace, session: null, reason: '' });
    return headerOf(this.member, appliedIndex, revision);
  }

  /** Asks the other regions about the placements in which the caller can read a name. */
  async #elsewhere(
    federation: Federation | null,
    scope: Scope,
    rights: CallerRights,
  ): Promise<{ otherRegions?: string[]; unreachedRegions?: string[] }> {
    if (this.region === null || federation === null || standingOf(federation) === 'removed') return {};
    const readable = federation.placements.filter(
      (placement) =>
        overlaps(placement, scope) && rights.rangesOf('read', { namespace: scope.namespace, name: placement.prefix }).length > 0,
    );
    if (readable.length === 0) return {};
    const ids = new Set(readable.map(({ id }) => id));
    const { reached, unreached } = await quickSurvey(this.region.local, federation);
    const isElsewhere = ({ id, hasConflicts, hasSharedConflicts }: HoldingReport): boolean =>
      ids.has(id) && (hasConflicts || (hasSharedConflicts && federation.holdings.get(id)?.kind !== 'shared'));
    const others = reached.filter(({ state }) => state.reports.some(isElsewhere));
    return {
      otherRegions: others.map(({ region }) => region.name).toSorted(),
      unreachedRegions: unreached.map(({ region }) => region.name).toSorted(),
    };
  }
}
