import { currentLagMsMax, unknownLagMs } from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import type { Lag } from '../environments/lag.ts';
import type { RegionLink, Scope } from './region-link.ts';
import type { Routing } from './routing.ts';

/**
 * The region that is furthest ahead of a state with a problem, or null. It can be the same region, through another member. Equally old
 * copies are not ahead of each other, so followers stay where they are while a home is lost.
 */
export async function newerRegion(routing: Routing, scope: Scope, own: Lag, bounds: Bounds): Promise<RegionLink | null> {
  const { marks = {}, local = false } = routing.seen.of(scope) ?? {};
  const ask = async (link: RegionLink): Promise<{ link: RegionLink; ageMs: number }[]> => {
    const location = await link.locate(scope, bounds);
    if (!routing.isFit(link, scope, location)) return [];
    const ageMs = location.lag?.ageMs ?? 0;
    const isHealthy = location.lag?.problem == null;
    if (ageMs + (isHealthy ? 0 : currentLagMsMax) < own.ageMs) return [{ link, ageMs }];
    if (isHealthy || ageMs >= unknownLagMs || routing.links.length === 1) return [];
    // The last write of a lost home can have reached only one copy.
    const last = await link.locate(scope, bounds, { shown: { revision: 0 } });
    return Object.entries(last.marks).some(([region, revision]) => revision > (marks[region] ?? Infinity))
      ? [{ link, ageMs }]
      : [];
  };
  const found = await Promise.all(routing.links.slice(0, local ? 1 : undefined).map((link) => ask(link).catch(() => [])));
  return found.flat().toSorted((a, b) => a.ageMs - b.ageMs)[0]?.link ?? null;
}
