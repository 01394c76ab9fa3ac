import {
  admitRegion,
  destinationOf,
  envelopeOf,
  exchange,
  type LocalRegion,
  mayHaveBeenForced,
  orError,
  type Received,
  RegionError,
  requestOf,
} from '@env-cli/federation';
import { hasRowsIn, homeMirrorsOf, mirrorsCeiling, readMirror } from '@env-cli/mirroring';
import {
  boundShape,
  type Federation,
  FederationReader,
  idShape,
  isHome,
  maySee,
  otherRegions,
  type Placement,
  placedAt,
  placedById,
  type Region,
  regionNumbered,
  shape,
  slotsOf,
} from '@env-cli/regions';
import { StuckReason } from '@env-cli/wire';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { MemberRegion } from '../../../calls/regions/region.ts';
import type { StuckMirror } from '../../../calls/writes/proposal-result.ts';
import type { MonotonicMs } from '../../../member/member.ts';
import { reachesPrefix } from './dependent-deliveries.ts';
import { canSee } from '../rights/mirror-rights.ts';
import { obstacleMessage } from '../status/obstacle-messages.ts';
import { hiddenMirror } from '../status/stuck.ts';

const { flag, list, natural, object, oneOf, optional, text } = shape;

const method = 'mirrors';
/** It has no name of an environment, because an earlier home can be outside of `stay`. */
const requestShape = object({ federation: idShape, to: natural, id: natural });
const responseShape = object({
  /** The mirrors that follow the home, and those with abandoned objects. */
  mirrors: list(
    object({
      name: text(64, /^[a-z0-9._-]+$/),
      prefix: boundShape,
      regions: optional(oneOf('follow-home')),
      /** Always false. Regions of 0.8.0 require the field. */
      isAssumed: flag,
    }),
    mirrorsCeiling,
  ),
});
type Response = shape.Of<typeof responseShape>;

const responseMsMax = 2_000;

type Read = <T>(work: (snapshot: Snapshot) => T) => Promise<T>;

interface Write {
  readonly namespace: string;
  readonly environments: readonly string[];
  /** The awaited mirrors. Empty for all. */
  readonly names: readonly string[];
}

/** Asks other regions which mirrors they have for a placement, and responds to them. */
export class OtherRegions {
  readonly #local: LocalRegion | null;
  readonly #federation = new FederationReader();

  constructor(region: MemberRegion | null) {
    this.#local = region?.local ?? null;
    region?.serve(method, (request) => serve(region.local, request));
  }

  /** The mirrors of earlier homes whose targets do not get a write, and a warning for each earlier home that does not say. */
  async abandonedAtEarlierHomes(read: Read, write: Write, untilMs: MonotonicMs): Promise<StuckMirror[]> {
    const federation = this.#local && (await read(({ tables }) => this.#federation.read(tables)));
    if (federation === null) return [];
    const placements = new Set(
      write.environments.flatMap((name) => placedAt(federation, write.namespace, name)?.placement ?? []),
    );
    const timeoutMs = Math.max(0, Math.min(responseMsMax, untilMs - performance.now()));
    const found = await Promise.all(
      [...placements].flatMap((placement) =>
        earlierHomes(federation, placement).map(async (region) => {
          const response = await this.#ask(federation, region, placement, timeoutMs);
          if (response instanceof RegionError) return [unchecked(region, response.message)];
          return await read((snapshot) => abandonedBy(snapshot, region, response, write));
        }),
      ),
    );
    return [...new Map(found.flat().map((stuck) => [`${stuck.mirror} ${stuck.error}`, stuck])).values()];
  }

  /** The names of the mirrors of this region whose targets get no more changes after a move of a placement to a region. */
  async stoppedByMove(read: Read, federation: Federation, moved: Placement, to: Region): Promise<string[]> {
    const { spread } = moved.settings;
    if (to.number === federation.number || spread?.isHomeHashed) return [];
    const placements = spread ? slotsOf(federation, moved).map(({ placement }) => placement) : [moved];
    const stopped = await Promise.all(
      placements.map(async (placement) => {
        const mirrors = await read(({ tables, rights }) =>
          homeMirrorsOf(tables, placement)
            // Each region of a shared placement keeps its other mirrors.
            .filter(
              (mirror) =>
                mirror.definition.regions === 'follow-home' ||
                (placement.settings.merge === null && hasRowsIn(tables, mirror, placement)),
            )
            .map((mirror) => ({ ...mirror.definition, isSeen: canSee(rights, mirror) })),
        );
        const response = mirrors.some(({ regions }) => regions)
          ? await this.#ask(federation, to, placement, responseMsMax)
          : null;
        // A region that does not respond can have the mirror.
        const continues = (name: string): boolean =>
          response instanceof RegionError || response!.mirrors.some((other) => other.regions && other.name === name);
        return mirrors
          .filter(({ name, regions }) => !(regions && continues(name)))
          .map(({ name, isSeen }) => (isSeen ? name : hiddenMirror));
      }),
    );
    return [...new Set(stopped.flat())].toSorted();
  }

  #ask(federation: Federation, region: Region, { id }: Placement, timeoutMs: number): Promise<Response | RegionError> {
    const request = { ...envelopeOf(federation, region), id };
    return orError(exchange(this.#local!, { to: destinationOf(region), method, request, response: responseShape, timeoutMs }));
  }
}

async function* serve(local: LocalRegion, { peer, body }: Received): AsyncGenerator<Response> {
  const request = requestOf(requestShape, body);
  yield await local.read('strong', (state, tables): Response => {
    const federation = admitRegion(state, request, peer);
    const placed = placedById(federation, request.id);
    if (placed === null || !maySee(placed.placement.settings, peer)) return { mirrors: [] };
    const { placement } = placed;
    const isSharing = placement.settings.merge !== null && isHome(federation, placed);
    const mirrors = homeMirrorsOf(tables, placement)
      .filter((mirror) => mirror.definition.regions || (!isSharing && hasRowsIn(tables, mirror, placement)))
      .map(({ definition: { name, prefix, regions } }) => ({
        name,
        prefix,
        ...(regions === 'follow-home' && { regions }),
        isAssumed: false,
      }));
    return { mirrors };
  });
}

/** A restored home has another number now, and a forced move can forget the earlier homes. Any region can then be one. */
function earlierHomes(federation: Federation, { tenure }: Placement): Region[] {
  const numbers = tenure.lineage.map(({ region }) => region);
  const isAnyUnknown = mayHaveBeenForced(tenure) || numbers.some((number) => regionNumbered(federation, number) === null);
  return otherRegions(federation).filter(({ number }) => isAnyUnknown || numbers.includes(number));
}

function abandonedBy(
  { tables, rights }: Snapshot,
  region: Region,
  { mirrors }: Response,
  { namespace, environments, names }: Write,
): StuckMirror[] {
  const reason = StuckReason.ABANDONED;
  return mirrors.flatMap((mirror): StuckMirror | [] => {
    const { name, prefix, regions } = mirror;
    if (regions !== undefined && readMirror(tables, namespace, name)?.definition.regions === regions) return [];
    const reaches = (written: string): boolean => reachesPrefix(tables, namespace, written, prefix);
    const isSeen = rights.rangesOf('read', { namespace, name: prefix }).length > 0;
    if (!environments.some(reaches) || (names.length > 0 && !(isSeen && names.includes(name)))) return [];
    return isSeen
      ? { mirror: name, reason, error: `in the region ${region.name}, ${obstacleMessage('abandoned', mirror)}` }
      : { mirror: hiddenMirror, reason };
  });
}

function unchecked({ name }: Region, cause: string): StuckMirror {
  const error = `mirrors of the region ${name} can keep old values since a move, and were not checked: ${cause}`;
  return { mirror: '', reason: StuckReason.UNCHECKED, error };
}
