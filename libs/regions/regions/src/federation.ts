import type { PropertySection } from '@env-cli/keyspace';

import { type Holding, isInEffect } from './holding.ts';
import { isSameMark, type Lineage, type Mark, type Origin, storedOrigin } from './mark.ts';
import { overlaps, type Placement, type Scope, slotIdOf } from './placement.ts';
import type { Region } from './region.ts';
import { slotIndexOf } from './spread/name-hash.ts';

/** A placement with the facts that only this region has. */
export interface KnownPlacement extends Placement {
  /** The version of the federation at which this region learned the present epoch, or at which the names became local again. */
  readonly movedVersion: number;
  /** When this region stored the environments: the revisions of the last period, and the times around all periods. Null if never. */
  readonly held: {
    readonly fromRevision: number;
    readonly fromMs: number;
    readonly until: { readonly revision: number; readonly timeMs: number } | null;
  } | null;
  /** The last own write that this region has deleted with a copy, because the home had it. */
  readonly dropped?: Mark;
  /** The revisions of the last ended period in which this region held a slot, and its last state in the log of another region. */
  readonly exit?: { readonly from: number; readonly to: number; readonly next: Mark | null };
  /** The value of `tenure.policies` whose policies this region stores. */
  readonly heldPolicies?: Mark;
}

/** The names of a placement that another region is creating. Members propose no writes for them. */
export interface Reservation extends Scope {
  /** The id of the placement. */
  readonly id: number;
  readonly homeName: string;
}

/** Everything that a region knows about its federation. The value is immutable. */
export interface Federation {
  /** Rises with each change, except for the progress of a feed or fill. It belongs to this region. */
  readonly version: number;
  /** 16 random bytes in hexadecimal digits. */
  readonly id: string;
  /** The name and the number of this region. */
  readonly name: string;
  readonly number: number;
  /** Earlier numbers of this region with their last revisions, oldest first. */
  readonly formerNumbers: Lineage;
  /** The last revision of the backup from which this region was restored. Null if it has rejoined, or was never restored. */
  readonly restoredRevision: number | null;
  /** One record for each name, with this region and removed ones. */
  readonly regions: readonly Region[];
  readonly placements: readonly KnownPlacement[];
  /** By the id of the placement. */
  readonly holdings: ReadonlyMap<number, Holding>;
  /** Absent until the first one. */
  readonly reservations?: readonly Reservation[];
}

export interface Placed {
  readonly placement: KnownPlacement;
  readonly holding: Holding;
}

export function ownRegion({ regions, name }: Federation): Region {
  return regions.find((region) => region.name === name)!;
}

/** A region counts as `removed` also if a cluster that was restored from its backup has taken its name. */
export function standingOf(federation: Federation): 'active' | 'restored' | 'removed' {
  if (federation.restoredRevision !== null) return 'restored';
  const { isRemoved, number } = ownRegion(federation);
  return isRemoved || number !== federation.number ? 'removed' : 'active';
}

/** The other regions that are not removed. */
export function otherRegions({ regions, name }: Federation): Region[] {
  return regions.filter((region) => !region.isRemoved && region.name !== name);
}

/** Null if the region was removed, or has a new number. */
export function regionNumbered({ regions }: Federation, number: number): Region | null {
  return regions.find((region) => region.number === number && !region.isRemoved) ?? null;
}

export function allPlaced({ placements, holdings }: Federation): Placed[] {
  return placements.map((placement) => ({ placement, holding: holdings.get(placement.id)! }));
}

interface PlacementIndex {
  readonly byId: ReadonlyMap<number, KnownPlacement>;
  /** Only placements that are in effect. They do not overlap. Any record of a spread placement stands for all. */
  readonly byScope: ReadonlyMap<string, KnownPlacement>;
  /** The highest `movedVersion` of each scope, also of placements that have ended. Without slots that are in effect. */
  readonly movedVersions: ReadonlyMap<string, number>;
}

/** Each version has its own array of placements, and only a new version changes which of them are in effect. */
const indexes = new WeakMap<Federation['placements'], PlacementIndex>();

function indexOf({ placements, holdings }: Federation): PlacementIndex {
  let index = indexes.get(placements);
  if (index === undefined) {
    const inEffect = placements.filter(({ id }) => isInEffect(holdings.get(id)!));
    const ended = placements.filter(({ id }) => holdings.get(id)!.kind === 'ended');
    const moved = [...inEffect.filter(({ slot }) => slot === undefined), ...ended].toSorted(
      (a, b) => a.movedVersion - b.movedVersion,
    );
    index = {
      movedVersions: new Map(moved.map(({ namespace, prefix, movedVersion }) => [`${namespace} ${prefix}`, movedVersion])),
      byId: new Map(placements.map((placement) => [placement.id, placement])),
      byScope: new Map(inEffect.map((placement) => [`${placement.namespace} ${placement.prefix}`, placement])),
    };
    indexes.set(placements, index);
  }
  return index;
}

export function placedById(federation: Federation, id: number): Placed | null {
  const placement = indexOf(federation).byId.get(id);
  return placement === undefined ? null : { placement, holding: federation.holdings.get(id)! };
}

/** The placement that decides about an environment. Null if the name is local to this region. */
export function placedAt(federation: Federation, namespace: string, name: string): Placed | null {
  const { byScope } = indexOf(federation);
  for (let at = name.indexOf('/'); at !== -1; at = name.indexOf('/', at + 1)) {
    const placement = byScope.get(`${namespace} ${name.slice(0, at + 1)}`);
    if (placement === undefined) continue;
    const { id, prefix, slot } = placement;
    if (slot === undefined) return { placement, holding: federation.holdings.get(id)! };
    const placed = placedById(federation, slotIdOf(slot.head, slotIndexOf(prefix, name, slot.count)));
    return placed !== null && isInEffect(placed.holding) ? placed : null;
  }
  return null;
}

/**
 * Whether the home of a name has moved since a session was opened. Another region can then have executed a write of the session, and
 * this one lacks the result.
 */
export function hasMovedSince(federation: Federation, version: number, namespace: string, name: string): boolean {
  if (version >= federation.version) return false;
  const { movedVersions } = indexOf(federation);
  for (let at = name.indexOf('/'); at !== -1; at = name.indexOf('/', at + 1))
    if (version < (movedVersions.get(`${namespace} ${name.slice(0, at + 1)}`) ?? 0)) return true;
  return version < (placedAt(federation, namespace, name)?.placement.movedVersion ?? 0);
}

/** A placement that prevents a new one with this scope, or null. */
export function overlapping(federation: Federation, scope: Scope): KnownPlacement | null {
  return federation.placements.find((placement) => !placement.settings.isRemoved && overlaps(placement, scope)) ?? null;
}

/** Whether this region accepts writes for a placement. For calls, each region that shares it is a home. */
export function isHome(federation: Federation, { holding }: Placed): boolean {
  return (holding.kind === 'shared' ? holding.phase === 'open' : holding.kind === 'home') && federation.restoredRevision === null;
}

/** Whether this region decides about the settings of a placement. */
export function manages({ number }: Federation, { placement, holding }: Placed): boolean {
  return holding.kind === 'shared' ? holding.phase === 'open' && placement.tenure.home === number : holding.kind === 'home';
}

/** Whether a name is shared, or reserved for a shared placement. */
export function isSharedSoon({ placements, holdings }: Federation, namespace: string, name: string): boolean {
  return placements.some((placement) => {
    if (placement.settings.merge === null || placement.namespace !== namespace || !name.startsWith(placement.prefix))
      return false;
    const { kind } = holdings.get(placement.id)!;
    return kind === 'shared' || kind === 'reserved';
  });
}

/** Whether the home has announced other policies than this region stores. */
export function lacksPolicies({ tenure, heldPolicies }: KnownPlacement): boolean {
  return !isSameMark(tenure.policies ?? null, heldPolicies ?? null);
}

/** The last change of an environment in this region. */
export interface LastChange {
  readonly properties: PropertySection;
  readonly modifyRevision: number;
  readonly modifyTimeMs: number;
}

/** The origin of a state of a placed environment. A state that is older than the placement counts as a write of this region. */
export function originOf(federation: Federation, { held }: KnownPlacement, state: LastChange): Origin {
  const { modifyRevision: revision, modifyTimeMs: timeMs } = state;
  const stored = revision > (held?.fromRevision ?? 0) ? storedOrigin(state.properties) : null;
  if (stored !== null) return stored;
  const region = federation.formerNumbers.find((former) => revision <= former.revision)?.region ?? federation.number;
  return { region, revision, regionName: federation.name, timeMs };
}
