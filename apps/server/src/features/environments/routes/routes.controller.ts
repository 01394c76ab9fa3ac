import { type Federation, type Mark, placedAt, regionLimits } from '@env-cli/regions';
import { type LocateRequest, LocateResponseSchema } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { encodeReadToken, needOfToken } from '../../../calls/cursors/read-token.ts';
import { invalid } from '../../../calls/errors/refusal.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { issuerOf } from '../../../calls/reads/snapshot.ts';
import { lackOf, placementsOf, requireRejoined } from '../../../calls/regions/placed-names.ts';
import { natural } from '../../../calls/requests/integers.ts';
import { environmentName, namePrefix, namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { lagMessage } from '../../../calls/responses/lag.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { MEMBER, type Member } from '../../../member/member.ts';
import { markOfRead } from './read-mark.ts';

/** The state then contains all that any member of this region has shown to the client. */
const strong = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;

/** The gRPC service `envcli.v1.Routes`. */
@Controller()
export class RoutesController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
  ) {}

  @GrpcMethod('envcli.v1.Routes', 'Locate')
  async locate(request: LocateRequest, context: CallContext): Promise<Encoded> {
    const { isPrefix, readHome: home, readRevision, token } = request;
    const namespace = namespaceOf(request);
    const name = (isPrefix ? namePrefix : environmentName)(request.name, 'name');
    const revision = readRevision === undefined ? null : natural(readRevision, 'read_revision');
    const selection = isPrefix ? { namespace, prefix: name } : { namespace, names: [name] };
    const seen = seenOf(request);
    const issuer = issuerOf(this.member);
    return await this.reads.readLocal(context, strong, (snapshot) => {
      const { tables, progress, rights, header } = snapshot;
      const federation = this.reads.regions?.known.in(tables) ?? null;
      const local = federation === null || placedAt(federation, namespace, name) === null;
      const placed = local ? [] : placementsOf(federation, selection);
      const given = token === '' ? [] : needOfToken(issuer, federation, token, 'token').marks;
      const all = highestMarks([...seen, ...given]);
      const marks = all.filter(({ region }) => region !== federation?.number);
      // A region has all of its own writes, unless it was restored. Its local names have no newer state elsewhere.
      const ownUpTo = local ? Infinity : (federation.restoredRevision ?? Infinity);
      const isLost = (mark: Mark): boolean => mark.region === federation?.number && mark.revision > ownUpTo;
      if (all.some(isLost)) requireRejoined(federation!);
      const found =
        revision === null ? null : markOfRead(snapshot, federation, placed, { namespace, name, isPrefix, revision, home });
      const read = found !== null && isLost(found) ? { ...found, revision: ownUpTo } : found;
      const lag = snapshot.ages.lagOf(snapshot.ages.laggingIn(selection, rights), progress.revision);
      return responseOf(LocateResponseSchema, header, {
        token: encodeReadToken(issuer, progress.appliedIndex, progress.revision, marks),
        federation: federation?.id ?? '',
        region: BigInt(federation?.number ?? 0),
        history: `${Buffer.from(issuer.clusterId).toString('hex')}-${issuer.epoch}`,
        local,
        formerHome: local && federation !== null && wasHomeOf(federation, namespace, name),
        forwards: placed.some((each) => lackOf(federation!, each) !== null),
        shared: placed.some(({ placement }) => placement.settings.merge !== null),
        // The state of a shared environment does not depend on its home.
        epochs: placed
          .filter(({ holding }) => holding.kind !== 'shared')
          .map(({ placement }) => ({ placement: BigInt(placement.id), epoch: BigInt(placement.tenure.epoch) })),
        ...(read && { mark: { region: BigInt(read.region), revision: BigInt(read.revision) }, markReplaces: read.replaces }),
        ...(lag && { lag: lagMessage(lag) }),
        revealed: rights.rangesOf('reveal', { namespace, name }).map((range) => `${range.names}${range.isPrefix ? '*' : ''}`),
      });
    });
  }
}

function wasHomeOf({ placements, number }: Federation, namespace: string, name: string): boolean {
  const former = placements.filter((placement) => placement.namespace === namespace && name.startsWith(placement.prefix));
  return former.toSorted((a, b) => b.movedVersion - a.movedVersion)[0]?.tenure.home === number;
}

function seenOf({ seen }: LocateRequest): Mark[] {
  if (seen.length > regionLimits.regionsMax) throw invalid('seen', `can contain at most ${regionLimits.regionsMax} marks`);
  return seen.map(({ region, revision }, at) => ({
    region: natural(region, `seen[${at}].region`),
    revision: natural(revision, `seen[${at}].revision`),
  }));
}

/** One mark for each region, and no more than a token can contain. */
function highestMarks(marks: readonly Mark[]): Mark[] {
  const byRegion = new Map(marks.toSorted((a, b) => a.revision - b.revision).map((mark) => [mark.region, mark]));
  return [...byRegion.values()].slice(-regionLimits.regionsMax);
}
