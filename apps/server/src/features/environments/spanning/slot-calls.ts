import type { NameRange } from '@env-cli/access';
import { RegionError } from '@env-cli/federation';
import {
  boundShape,
  type Federation,
  isInEffect,
  isSlot,
  type Placed,
  placedById,
  type Region,
  type RegionIdentity,
  regionLimits,
  shape,
} from '@env-cli/regions';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import { regionWaitMsMax } from '../../../calls/reads/known-federation.ts';
import type { PlacedReads } from '../../../calls/reads/placed-reads.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import type { SlotHolders } from '../../../calls/reads/slot-holders.ts';
import { homeOf, requireForwardable, stayOf } from '../../../calls/regions/placed-names.ts';
import { isLeaderless, isOutdatedRoute, type RegionCall, type RegionCalls } from '../../../calls/regions/region-calls.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import type { Member } from '../../../member/member.ts';

const { flag, list, natural, object } = shape;

/** More than the grants of a cluster. */
const rangesMax = 65_536;

/** The names that a caller may see by the rules of the called region. */
export const rangesShape = list(object({ names: boundShape, isPrefix: flag }), rangesMax);
export const slotIdsShape = list(natural, regionLimits.placementsMax);

export const strongRead = { freshness: { kind: 'strong' }, appliedIndex: 0 } as const;

/** The parts of a member that calls over several regions use. */
export interface SpanningParts {
  readonly member: Member;
  readonly reads: Reads;
  readonly regions: PlacedReads;
  readonly calls: RegionCalls;
}

/** Slots of one placement that one region serves. */
export interface SlotGroup {
  readonly region: Region;
  readonly slots: readonly Placed[];
}

/** Groups slots by their placement and their home, or the copy that `holders` chooses. Throws `Refused` if one has neither. */
export function groupsByHolder(federation: Federation, all: readonly Placed[], holders: SlotHolders | null): SlotGroup[] {
  const byRegion = Map.groupBy(
    all,
    ({ placement }) => holders?.copyFor(federation, placement) ?? homeOf(federation, placement, false),
  );
  return [...byRegion].flatMap(([region, held]) =>
    [...Map.groupBy(held, ({ placement }) => placement.slot!.head).values()].map((slots) => ({ region, slots })),
  );
}

/** Calls the region of some slots as the client. Rejects with HOME_UNREACHED if it is missing, or no longer has them. */
export async function callHolder(
  { calls, regions }: SpanningParts,
  { region, slots }: SlotGroup,
  call: RegionCall,
  context: CallContext,
): Promise<Encoded> {
  requireForwardable(regions.known.recent!, slots, regions.known.local.ports.describe());
  if (region.name === regions.known.recent?.name) throw holderUnreached(region, 'a move has not ended');
  const { identity, viaRegion, trace } = context;
  const deadline = Math.min(context.deadline, performance.now() + regionWaitMsMax);
  try {
    return await calls.forward(region, call, { identity, viaRegion, trace, deadline }, stayOf(slots));
  } catch (error) {
    if (isOutdatedRoute(error)) throw holderUnreached(region, 'a move has not ended');
    if (!(error instanceof RegionError || isLeaderless(error))) throw error;
    regions.holders.failed(region);
    throw holderUnreached(region, error.message);
  }
}

export function holderUnreached({ name }: Pick<Region, 'name'>, problem: string): Refused {
  return new Refused({ code: 'home-unreached', home: name, problem, isWrite: false, hasNoCopy: true });
}

/** The slots that another region asks for. It never reaches other names. */
export function requestedSlots(
  federation: Federation | null,
  ids: readonly number[],
  namespace: string,
  peer: RegionIdentity,
): Placed[] {
  const slots = ids.map((id) => {
    const placed = federation && placedById(federation, id);
    if (placed === null || !isSlot(placed.placement) || !isInEffect(placed.holding) || placed.placement.namespace !== namespace)
      throw new Refused({ code: 'regions-changed' });
    return placed;
  });
  requireForwardable(federation!, slots, peer);
  return slots;
}

const covers = (outer: NameRange, inner: NameRange): boolean =>
  outer.isPrefix ? inner.names.startsWith(outer.names) : !inner.isPrefix && inner.names === outer.names;

/** The names that two sorted lists of ranges have in common. */
export function commonRanges(a: readonly NameRange[], b: readonly NameRange[]): NameRange[] {
  return a.flatMap((range) => (b.some((other) => covers(other, range)) ? [range] : b.filter((other) => covers(range, other))));
}
