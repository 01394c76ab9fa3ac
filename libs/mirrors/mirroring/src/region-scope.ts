import {
  type Federation,
  hasNamesIn,
  isHead,
  isHome,
  isInEffect,
  isSlot,
  manages,
  type Placed,
  placedAround,
  placedAt,
  placedById,
  selects,
  standingOf,
} from '@env-cli/regions';

import type { MirrorRow } from './mirror-row.ts';
import { coversName } from './selection.ts';

type Mirror = Pick<MirrorRow, 'namespace' | 'definition'>;

/** Whether the mirror of this region is responsible for a name. It neither writes nor deletes the keys of other names. */
export function isResponsible(mirror: Mirror, federation: Federation | null, environment: string): boolean {
  const { regions } = mirror.definition;
  if (regions === 'follow-home') {
    const followed = followedHome(mirror, federation);
    return followed !== null && selects(followed, environment);
  }
  if (federation === null) return true;
  return isResponsibleFor(mirror, federation, placedAt(federation, mirror.namespace, environment));
}

function isResponsibleFor({ definition: { regions } }: Mirror, federation: Federation, placed: Placed | null): boolean {
  // During the check, the region has only its own environments.
  if (placed === null || !isInEffect(placed.holding) || placed.holding.kind === 'checking') return true;
  return regions === 'copies' ? federation.restoredRevision === null : isHome(federation, placed);
}

/** Whether the objects of a name are abandoned if the mirror is not responsible for it. With `follow-home`, the next home owns them. */
export function canAbandon({ definition, deleting }: MirrorRow, environment: string): boolean {
  return !deleting && definition.regions !== 'follow-home' && coversName(definition, environment);
}

/** The placement that contains the prefix of a mirror, or else the last removed one that did. */
export function placementOfMirror({ namespace, definition: { prefix } }: Mirror, federation: Federation): Placed | null {
  return (
    placedAround(federation, { namespace, prefix }) ??
    placementsAround(federation, namespace, prefix).toSorted((a, b) => b.placement.tenure.epoch - a.placement.tenure.epoch)[0] ??
    null
  );
}

/** The placement of a mirror that follows the home, if this region is its home, or was that at its removal. Otherwise null. */
export function followedHome(mirror: Mirror, federation: Federation | null): Placed['placement'] | null {
  if (mirror.definition.regions !== 'follow-home' || federation === null || standingOf(federation) !== 'active') return null;
  const placed = placementOfMirror(mirror, federation);
  if (placed === null || isHead(placed.placement)) return null;
  const { placement, holding } = placed;
  return manages(federation, placed) || (holding.kind === 'ended' && placement.held?.until === null) ? placement : null;
}

/** Whether a mirror delivers nothing until its region becomes the home. */
export function isStandby(mirror: Mirror, federation: Federation | null): boolean {
  if (mirror.definition.regions !== 'follow-home') return false;
  const tenure = followedHome(mirror, federation)?.tenure;
  // A home that has removed its placement can learn of a forced move afterwards. It must not write with the epoch of that move.
  return tenure === undefined || (tenure.start !== null && tenure.homeName !== federation!.name);
}

/**
 * Whether an environment can be missing in this region although no client deleted it. A scan must then leave its keys. `revision`
 * is that of its last change or its deletion in this region, or 0.
 */
export function mayExistElsewhere(mirror: Mirror, federation: Federation, environment: string, revision: number): boolean {
  if (mirror.definition.regions === 'copies') return false;
  const tenure = followedHome(mirror, federation)?.tenure;
  // A forced move to an incomplete copy begins without the writes of other homes. Its deletions can be those of an earlier copy.
  if (tenure !== undefined)
    return tenure.lineage.every(({ region }) => region === tenure.home) && revision <= (tenure.start?.revision ?? Infinity);
  // The names of a removed placement are local again, but this region has deleted its copy.
  return placementsAround(federation, mirror.namespace, environment).some(({ placement }) => placement.held?.until != null);
}

/** Returns a function that says whether a mirror has gained names by a change of the federation, or has only lost some. */
export function responsibilityChanges(before: Federation, after: Federation): (mirror: Mirror) => 'gained' | 'lost' | null {
  const isSameStanding = standingOf(before) === standingOf(after);
  const changed = [...before.placements, ...after.placements].filter(
    ({ id }) => !isSameStanding || stageOf(before, id) !== stageOf(after, id),
  );
  return (mirror) => {
    const { prefix, regions } = mirror.definition;
    if (regions === 'follow-home') {
      const epoch = followedHome(mirror, after)?.tenure.epoch;
      if (epoch === followedHome(mirror, before)?.tenure.epoch) return null;
      return epoch === undefined ? 'lost' : 'gained';
    }
    const isIn = (federation: Federation, placement: Placed['placement']): boolean =>
      isSlot(placement)
        ? isResponsibleFor(mirror, federation, placedById(federation, placement.id))
        : isResponsible(mirror, federation, placement.prefix);
    const turned = changed.filter(
      (placement) =>
        hasNamesIn(placement, { namespace: mirror.namespace, prefix }) && isIn(before, placement) !== isIn(after, placement),
    );
    if (turned.length === 0) return null;
    return turned.some((placement) => isIn(after, placement)) ? 'gained' : 'lost';
  };
}

function stageOf({ holdings }: Federation, id: number): string | undefined {
  const holding = holdings.get(id);
  return holding?.kind === 'shared' ? holding.phase : holding?.kind;
}

/** The published placements that contain a name, including removed ones. */
function placementsAround(federation: Federation, namespace: string, name: string): Placed[] {
  return federation.placements
    .filter((placement) => placement.namespace === namespace && selects(placement, name))
    .map(({ id }) => placedById(federation, id)!)
    .filter(({ holding }) => holding.kind !== 'reserved');
}
