import { scopeWords } from '@env-cli/federation';
import {
  allPlaced,
  containedIn,
  type Copy,
  delayMsOf,
  type Federation,
  hasNamesIn,
  isHome,
  isInEffect,
  isInRange,
  isInside,
  isSlot,
  type KnownPlacement,
  mayForward,
  otherRegions,
  ownRegion,
  type Placed,
  placedAt,
  placedById,
  type Region,
  type RegionIdentity,
  regionNumbered,
  selects,
} from '@env-cli/regions';
import { shellWord } from '@env-cli/support';
import { anyHome } from '@env-cli/wire';

import { Refused } from '../errors/refusal.ts';
import { homeWithoutPlacement, type Selection } from '../requests/selection.ts';

/** Why a region cannot give the guarantees of a copy. */
export type CopyLack = 'none' | 'delayed' | 'stopped';

/** The placements that decide about at least one selected name. */
export function placementsOf(federation: Federation, selection: Selection): Placed[] {
  if ('prefix' in selection)
    return allPlaced(federation).filter(({ placement, holding }) => isInEffect(holding) && hasNamesIn(placement, selection));
  const found = new Map<number, Placed>();
  for (const name of selection.names) {
    const placed = placedAt(federation, selection.namespace, name);
    if (placed !== null) found.set(placed.placement.id, placed);
  }
  return [...found.values()];
}

/** Whether a prefix also selects names outside of a placement. */
export function isWider(selection: Selection, { prefix }: KnownPlacement): boolean {
  return 'prefix' in selection && selection.prefix.length < prefix.length;
}

/** The placements of a selection if they contain all of its names and have one home. Otherwise null. */
export function placementsOfOneHome(federation: Federation, selection: Selection): Placed[] | null {
  const names = 'prefix' in selection ? [selection.prefix] : selection.names;
  if (names.some((name) => placedAt(federation, selection.namespace, name) === null)) return null;
  const all = placementsOf(federation, selection);
  return new Set(all.map(({ placement }) => placement.tenure.home)).size === 1 ? all : null;
}

/** Whether the fill of a copy has not reached all selected names yet. */
export function isUnfilled(placement: KnownPlacement, { fill }: Copy, selection: Selection): boolean {
  if (fill === null) return false;
  const { range } = fill;
  if ('names' in selection) return selection.names.some((name) => selects(placement, name) && isInRange(range, name));
  // `~` follows all characters of names.
  return `${selection.prefix}~` > range.after && (range.upTo === null || selection.prefix <= range.upTo);
}

/** Whether a copy serves selected environments that can be from different states of the home. */
export function isMixed({ placement, holding }: Placed, selection: Selection): boolean {
  if (holding.kind !== 'copy' || containedIn(holding) === null) return false;
  return holding.changed > holding.position || isUnfilled(placement, holding, selection);
}

export function lackOf({ name }: Federation, { placement, holding }: Placed): CopyLack | null {
  if (holding.kind === 'remote' || holding.kind === 'dropping') return 'none';
  if (holding.kind === 'shared' && holding.phase === 'leaving') return 'none';
  if (holding.kind !== 'copy') return null;
  // Slots arrive without an operator, so their calls must not wait for a fill.
  if (isSlot(placement) && containedIn(holding) === null) return 'none';
  if (delayMsOf(placement.settings, name) > 0) return 'delayed';
  return holding.problem === null ? null : 'stopped';
}

/** The record whose residency forbids a region to forward calls. The head of a slot can be narrower already. */
export function barrierOf(
  federation: Federation,
  placement: KnownPlacement,
  sender: RegionIdentity = ownRegion(federation),
): KnownPlacement | undefined {
  const head = placement.slot && placedById(federation, placement.slot.head)?.placement;
  return [placement, head ?? placement].find(({ settings }) => !mayForward(settings, sender));
}

/** Whether a read over several regions takes a slot from its home. */
export function isServedElsewhere(federation: Federation, placed: Placed): boolean {
  return isSlot(placed.placement) && lackOf(federation, placed) !== null && barrierOf(federation, placed.placement) === undefined;
}

/** `forwards`: `region` forwards the call if the request names the home. */
export function notHome(
  region: RegionIdentity,
  { prefix, settings, tenure }: KnownPlacement,
  copy: CopyLack,
  forwards: boolean,
): Refused {
  const residency = isInside(settings, region) ? {} : { stay: settings.stay.join(' or ') };
  return new Refused({ code: 'not-home', environment: prefix, home: tenure.homeName, copy, forwards, ...residency });
}

/** Tells a client to repeat its call over several regions. */
export function spanOffer(prefix: string): Refused {
  return new Refused({ code: 'not-home', environment: prefix, home: anyHome, copy: 'none', forwards: true });
}

/** Tells a client to repeat an eventual read with the name of a region that has a copy of the slot. */
export function copyOffer({ prefix }: KnownPlacement, { name }: Region): Refused {
  return new Refused({ code: 'not-home', environment: prefix, home: name, copy: 'none', forwards: true });
}

export function copyIncomplete({ prefix, tenure }: KnownPlacement): Refused {
  return new Refused({ code: 'copy-incomplete', prefix, home: tenure.homeName });
}

export function homeUnreached({ tenure, held }: KnownPlacement, problem: string, isWrite: boolean): Refused {
  return new Refused({ code: 'home-unreached', home: tenure.homeName, problem, isWrite, hasNoCopy: held?.until !== null });
}

/** Throws `Refused` if the placement has lost its home. */
export function homeOf(federation: Federation, placement: KnownPlacement, isWrite: boolean): Region {
  const home = regionNumbered(federation, placement.tenure.home);
  if (home !== null) return home;
  throw homeUnreached(placement, withoutHomeProblem(federation, placement), isWrite);
}

/** For a placement without a home: whether that was restored, and is in the middle of a rejoin. Otherwise it was removed. */
export function awaitsRejoin({ regions }: Federation, { tenure }: Pick<KnownPlacement, 'tenure'>): boolean {
  return regions.some(({ name, isRemoved, clusterEpoch }) => name === tenure.homeName && !isRemoved && clusterEpoch > 1);
}

function withoutHomeProblem(federation: Federation, placement: KnownPlacement): string {
  const { homeName } = placement.tenure;
  if (awaitsRejoin(federation, placement))
    return `it was restored, and has not taken the placement back. Run \`env-cli region rejoin\` in the region ${homeName}`;
  const move = `env-cli placement move ${scopeWords(placement)} --to ${federation.name} --force --reason ${shellWord(`${homeName} was removed`)}`;
  return `it was removed. Run \`${move}\``;
}

export function restoredProblem({ name }: Federation): string {
  return `the region ${name} was restored from a backup, and can lack newer writes. Run \`env-cli region rejoin\` there`;
}

/** A restored region knows neither the newest states nor the present homes. */
export function requireRejoined({ name, restoredRevision }: Federation): void {
  if (restoredRevision === null) return;
  const problem = `the region ${name} was restored from a backup, and serves only eventual reads of placed environments`;
  throw new Refused({ code: 'region-not-ready', problem: `${problem}. Run \`env-cli region rejoin\``, namesNextStep: true });
}

/** Sender and home both check this, each by the certificate of the sender. */
export function requireForwardable(federation: Federation, all: readonly Placed[], sender: RegionIdentity): void {
  for (const { placement } of all) {
    const barrier = barrierOf(federation, placement, sender);
    if (barrier !== undefined) throw notHome(sender, barrier, 'none', false);
  }
}

/** The jurisdictions of which the certificate of the home must have one. */
export function stayOf(all: readonly Placed[]): readonly string[] {
  const [first = [], ...others] = all.map(({ placement }) => placement.settings.stay).filter(({ length }) => length > 0);
  const common = first.filter((jurisdiction) => others.every((stay) => stay.includes(jurisdiction)));
  if (common.length > 0 || first.length === 0) return common;
  throw new Refused({
    code: 'residency',
    problem: 'the placements of the call have no jurisdiction in common. Send one call for each',
    namesNextStep: true,
  });
}

/** The check of a home for a forwarded call. Other regions never reach its local names. With `acceptsCopy`, the copy of a slot serves too. */
export function requireHomeFor(
  federation: Federation | null,
  selection: Selection,
  peer: RegionIdentity,
  acceptsCopy = false,
): Placed[] {
  const all = federation && placementsOfOneHome(federation, selection);
  const serves = (placed: Placed): boolean =>
    isHome(federation!, placed) || (acceptsCopy && isSlot(placed.placement) && placed.holding.kind === 'copy');
  if (all === null || !all.every(serves)) throw new Refused({ code: 'regions-changed' });
  requireForwardable(federation!, all, peer);
  return all;
}

/** The placements of a request with the field `home`. Throws `Refused` unless that region is the home of all names. */
export function requireNamedHome(federation: Federation | null, selection: Selection, home: string): Placed[] {
  const all = federation && placementsOfOneHome(federation, selection);
  if (all === null) throw homeWithoutPlacement();
  const placed = all[0]!;
  const { prefix, settings } = placed.placement;
  if (all.every((each) => homeNameOf(federation!, each) === home)) return all;
  const lack = lackOf(federation!, placed);
  // A slot can arrive here between two attempts of a call.
  if (lack !== null || isSlot(placed.placement))
    throw notHome(ownRegion(federation!), placed.placement, lack ?? 'none', mayForward(settings, ownRegion(federation!)));
  throw new Refused({ code: 'not-home', environment: prefix, home: homeNameOf(federation!, placed) });
}

/** The region that executes the writes of this one for a placement, or for local names. */
export function homeNameOf({ name }: Federation, placed: Placed | null): string {
  return placed === null || (placed.holding.kind === 'shared' && placed.holding.phase !== 'leaving')
    ? name
    : placed.placement.tenure.homeName;
}

/** The other regions whose clients can read an environment, from a copy or through its home. */
export function otherReadingRegions(federation: Federation | null, namespace: string, name: string): string[] {
  const placed = federation && placedAt(federation, namespace, name);
  if (placed === null) return [];
  const reads = (region: Region): boolean =>
    region.number === placed.placement.tenure.home || barrierOf(federation!, placed.placement, region) === undefined;
  return otherRegions(federation!)
    .filter(reads)
    .map((region) => region.name)
    .toSorted();
}
