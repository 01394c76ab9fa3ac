import {
  allPlaced,
  type Federation,
  follows,
  isSlot,
  isStartOf,
  lacksPolicies,
  mayHold,
  otherRegions,
  ownRegion,
  type Point,
  type Region,
  regionNumbered,
} from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import { orError } from '../region-error.ts';
import { surveyRegions } from '../survey.ts';
import { compareCopy } from './compare-copy.ts';
import { fetchPolicies } from './fetch-policies.ts';
import { beginFill, countFill, newestRelay } from './fills.ts';
import { delayOf, type Followed, followFeed } from './follow-feed.ts';
import { attempt, type Tasks } from './task-set.ts';

/** Fills that run at the same time for each source. */
const fillsMax = 4;
/** The pause before a copy with a problem tries again. */
const problemRetryMs = 5_000;
const startRetryMs = 1_000;
/** The pause between two comparisons of all copies, and between two searches for relays. */
const comparisonMs = 60_000;

type Need =
  | { readonly kind: 'nothing' | 'relay' }
  | { readonly kind: 'feed'; readonly source: Region }
  | { readonly kind: 'fill'; readonly source: Region; readonly epoch: number };

/** Adds the tasks that keep the copies of this region equal to their homes. Silence decides only which region is asked. */
export function addCopyTasks(
  tasks: Tasks,
  local: LocalRegion,
  federation: Federation,
  isHeard: (region: Region) => boolean,
): void {
  const feeds = new Map<string, { readonly source: Region; readonly copies: Followed[] }>();
  const fillCounts = new Map<Region, number>();
  const orphans: Followed[] = [];
  const heard = (number: number | undefined): Region | null => {
    const region = number === undefined || number === federation.number ? null : regionNumbered(federation, number);
    return region !== null && isHeard(region) ? region : null;
  };
  for (const { placement, holding: copy } of allPlaced(federation)) {
    if (copy.kind !== 'copy' || !mayHold(placement.settings, ownRegion(federation))) continue;
    if (lacksPolicies(placement))
      tasks.set(`policies ${placement.id} ${JSON.stringify(placement.tenure.policies)}`, {
        name: 'copy of schemas',
        run: (signal) =>
          fetchPolicies(local, { federation, placement, regions: otherRegions(federation).filter(isHeard) }, signal),
        againMs: startRetryMs,
      });
    const need = needOf({ placement, copy }, heard);
    if (need.kind === 'relay' && takesRelay(federation, { placement, copy })) orphans.push({ placement, copy });
    if (!('source' in need)) continue;
    const { source } = need;
    const from = { federation, source, placement, copy };
    if (need.kind === 'fill') {
      const run = (signal: AbortSignal): Promise<void> => beginFill(local, from, need.epoch, signal);
      tasks.set(`start ${placement.id} ${need.epoch} ${copy.token}`, {
        name: `start of a fill from ${source.name}`,
        run,
        againMs: startRetryMs,
      });
      continue;
    }
    if (copy.fill !== null && copy.problem === null) {
      fillCounts.set(source, (fillCounts.get(source) ?? 0) + 1);
      if (fillCounts.get(source)! > fillsMax) continue;
      if (copy.fill.totalCount === null && copy.fill.takenCount > 0 && !isSlot(placement))
        tasks.set(`count ${placement.id}`, { name: `count at ${source.name}`, run: (signal) => countFill(local, from, signal) });
    }
    // Copies share a feed, so that a write to several placements arrives as a whole. One that would delay the others is alone.
    const isAlone = copy.fill !== null || copy.problem !== null;
    const { delayMs, releasedMs } = delayOf(federation, placement);
    const key = `feed ${source.number} ${delayMs} ${releasedMs} ${isAlone ? `${placement.id} ${copy.fill?.version} ${copy.problem}` : ''}`;
    if (!feeds.has(key)) feeds.set(key, { source, copies: [] });
    feeds.get(key)!.copies.push({ placement, copy });
  }
  for (const [key, { source, copies }] of feeds) {
    tasks.set(`${key} ${copies.map(({ placement, copy }) => `${placement.id}:${copy.epoch}`).join()}`, {
      name: `feed from ${source.name}`,
      run: (signal) => followFeed(local, { federation, source, copies }, signal),
      ...(copies[0]!.copy.problem !== null && { againMs: problemRetryMs }),
    });
    tasks.set(`compare ${source.number}`, {
      name: `comparison with ${source.name}`,
      run: (signal) => compareAll(local, source, signal),
    });
  }
  // The key is constant and the task stays during its fills, so that it keeps its pause.
  if (orphans.length > 0 || [...federation.holdings.values()].some((holding) => holding.kind === 'copy' && holding.fill?.relay))
    tasks.set('relay', {
      name: 'search for relays',
      run: (signal) => fillFromRelays(local, federation, orphans, signal),
      againMs: comparisonMs,
    });
}

function needOf({ placement: { tenure }, copy }: Followed, heard: (number: number | undefined) => Region | null): Need {
  const { previous, start } = tenure;
  // The target of a planned move has not begun yet.
  if (copy.fill === null && isStartOf(copy, tenure)) return { kind: 'nothing' };
  // A relay or an earlier home can have deleted its copy.
  const isSourceGone = copy.problem === 'excluded' && (copy.fill?.relay != null || !follows(copy, tenure));
  if (copy.problem !== 'compacted' && !isSourceGone) {
    const isValid = follows(copy, tenure) || (previous !== null && follows(copy, previous) && copy.changed <= previous.to);
    const source = heard(copy.fill?.relay?.region) ?? (isValid ? heard(copy.source) : null);
    if (source !== null) return { kind: 'feed', source };
  }
  const wanted = start === null ? previous : tenure;
  const source = heard(wanted?.home);
  return source === null ? { kind: 'relay' } : { kind: 'fill', source, epoch: wanted!.epoch };
}

/** Without the home, a relay cannot know whether `stay` still allows this region, nor which changes are due. */
function takesRelay(federation: Federation, { placement }: Followed): boolean {
  return placement.settings.stay.length === 0 && delayOf(federation, placement).delayMs === 0;
}

async function fillFromRelays(
  local: LocalRegion,
  federation: Federation,
  orphans: readonly Followed[],
  signal: AbortSignal,
): Promise<void> {
  if (orphans.length === 0) return;
  const survey = await surveyRegions(local, federation, signal);
  for (const orphan of orphans) {
    const { tenure } = orphan.placement;
    const source = newestRelay(orphan, survey, (point: Point) => follows(point, tenure) || isStartOf(point, tenure));
    // The next search tries again.
    if (source !== null) await orError(beginFill(local, { federation, source, ...orphan }, null, signal));
  }
}

async function compareAll(local: LocalRegion, source: Region, signal: AbortSignal): Promise<void> {
  await local.pause(comparisonMs, signal);
  const federation = await local.federation('any');
  for (const [id, holding] of federation?.holdings ?? [])
    if (!signal.aborted && holding.kind === 'copy' && holding.source === source.number && holding.problem === null)
      await attempt(local, `comparison with ${source.name}`, signal, () => compareCopy(local, id, signal));
}
