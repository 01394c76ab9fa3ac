import { allPlaced, isSlot, type PlacementSettings, type RegionIdentity, type Scope, selects } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Sent } from './links.ts';

// These rules repeat those of the product on purpose, so that a bug there does not change the checks.

export function isWithin({ stay }: PlacementSettings, { jurisdictions }: RegionIdentity): boolean {
  return stay.length === 0 || jurisdictions.some((name) => stay.includes(name));
}

export function isAllowed(settings: PlacementSettings, region: RegionIdentity): boolean {
  return !settings.isRemoved && settings.copies.includes(region.name) && isWithin(settings, region);
}

/** Searches a message for what the directory of its sender forbids. Each value of a run begins with the name of its environment. */
export function leakIn({ from, to, method, isResponse, json }: Sent, hasHeld: (id: number) => boolean): Violation | null {
  if (from.federation === null || !json.includes('/')) return null;
  for (const { placement, holding } of allPlaced(from.federation)) {
    const { id, prefix, settings } = placement;
    if (isAllowed(settings, to.identity)) continue;
    const what = `${method} from ${from.cluster.name} to ${to.name} about ${prefix}`;
    const isHidden = settings.outside === 'hide' && !isWithin(settings, to.identity);
    if (isResponse && isHidden && json.includes(`"id":${id},"namespace":"default"`))
      return new Violation('a hidden prefix is not sent', what);
    // The settings of the head apply to all policies of a spread placement. Their scopes can be names in any slot.
    const isPolicy = method === 'policies';
    if (isPolicy && isSlot(placement)) continue;
    // A request can return a name to the source from which it came.
    const isChecked =
      (holding.kind === 'home' || holding.kind === 'copy' || holding.kind === 'shared') && (isResponse || !hasHeld(id));
    if (
      isChecked &&
      namesIn(json, placement, isWithin(settings, to.identity)).some((name) => isPolicy || selects(placement, name))
    )
      return new Violation('no data is sent to an excluded region', what);
  }
  return null;
}

/** The bound of a page of one slot can be a name of another one, which the receiver has or could get. */
function namesIn(json: string, { prefix, slot }: Scope, isInside: boolean): string[] {
  const text = slot !== undefined && isInside ? json.replaceAll(/"(?:after|upTo|next)":"[^"]*"/g, '') : json;
  return [...text.matchAll(new RegExp(`"(${prefix}[^"]*[^"/])"`, 'g'))]
    .map(([, found]) => found!.split(' ')[0]!)
    .filter((name) => slot === undefined || name !== prefix);
}
