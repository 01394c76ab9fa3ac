import {
  type Federation,
  type KnownPlacement,
  type Lineage,
  mayHold,
  type Placed,
  placedById,
  type RegionIdentity,
  standingOf,
} from '@env-cli/regions';

import { RegionError } from '../region-error.ts';

interface Envelope {
  readonly federation: string;
  readonly to?: number;
}

/** Throws unless this region is an active part of the federation that the request names. */
export function requireFederation(federation: Federation | null, request: Envelope): Federation {
  if (federation?.id !== request.federation)
    throw new RegionError('rejected', 'the called region does not belong to this federation');
  const standing = standingOf(federation);
  if (standing === 'restored')
    throw RegionError.withNextStep(
      'not-ready',
      `the region ${federation.name} was restored from a backup. Run \`env-cli region rejoin\` there`,
    );
  if (standing === 'removed') throw new RegionError('rejected', `the region ${federation.name} was removed from the federation`);
  if ((request.to ?? federation.number) !== federation.number)
    throw new RegionError('rejected', `the region ${federation.name} has joined again, and no longer has its earlier log`);
  return federation;
}

/** Also throws unless the caller is a region of this federation. Streams repeat the check for each message. */
export function admitRegion(state: Federation | null, request: Envelope, peer: RegionIdentity): Federation {
  const federation = requireFederation(state, request);
  if (federation.regions.some(({ name, isRemoved }) => name === peer.name && !isRemoved)) return federation;
  throw new RegionError('rejected', `the region ${federation.name} does not know the region ${peer.name}, or has removed it`);
}

/** A placement that this region holds and may send to the caller. The certificate of the caller decides, not its record. */
export function sendable(federation: Federation, id: number, peer: RegionIdentity): Placed | null {
  const placed = placedById(federation, id);
  const isHeld = placed?.holding.kind === 'home' || placed?.holding.kind === 'copy';
  return isHeld && mayHold(placed.placement.settings, peer) ? placed : null;
}

export function requireSendable(federation: Federation, id: number, peer: RegionIdentity): Placed {
  const placed = sendable(federation, id, peer);
  if (placed !== null) return placed;
  throw new RegionError(
    'residency',
    `the region ${federation.name} lacks the placement, or must not send it to the region ${peer.name}`,
  );
}

/** A part of this region's log in which it was the home of a placement. */
export interface OwnTenure {
  readonly placement: KnownPlacement;
  readonly lineage: Lineage;
  /** The last revision. Infinity while the tenure lasts. */
  readonly end: number;
}

/** The present or the previous tenure, if it has this epoch and belongs to this region. */
export function ownTenure({ number }: Federation, { placement, holding }: Placed, epoch: number): OwnTenure | null {
  if (holding.kind === 'home' && holding.epoch === epoch) return { placement, lineage: holding.lineage, end: Infinity };
  const { previous } = placement.tenure;
  const isOwn = previous?.epoch === epoch && previous.home === number;
  // After a region has deleted its copy, it no longer knows the origins of earlier states.
  return isOwn && placement.held!.fromRevision <= previous.to ? { placement, lineage: previous.lineage, end: previous.to } : null;
}
