import { type Copy, type Federation, isExact, mayHold, type Point, type Region } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import { askRegion, destinationOf, envelopeOf } from '../region-calls.ts';
import type { Survey } from '../survey.ts';
import { delayOf, type Followed } from './follow-feed.ts';

export interface FillSource extends Followed {
  readonly federation: Federation;
  readonly source: Region;
}

/** Begins a fill from the home of the tenure with this epoch, or from a relay if the epoch is null. */
export async function beginFill(local: LocalRegion, from: FillSource, epoch: number | null, signal: AbortSignal): Promise<void> {
  const { federation, source, placement, copy } = from;
  const { id } = placement;
  const atLeast = copy.epoch === epoch ? Math.max(copy.position, copy.changed) : 0;
  const request = { ...envelopeOf(federation, source), ...delayOf(federation, placement), id, epoch, atLeast };
  const { body } = await askRegion(local, destinationOf(source), 'start', request, signal);
  await local.change({ kind: 'fill', id, token: copy.token, ...body });
}

/** Counts the environments at the source, for the progress of the fill. */
export async function countFill(
  local: LocalRegion,
  { federation, source, placement }: FillSource,
  signal: AbortSignal,
): Promise<void> {
  const { id } = placement;
  let totalCount = 0;
  for (let after: string | null = ''; after !== null;) {
    const request: { federation: string; to: number; id: number; after: string } = {
      ...envelopeOf(federation, source),
      id,
      after,
    };
    const { body } = await askRegion(local, destinationOf(source, placement), 'count', request, signal);
    totalCount += body.count;
    after = body.next;
  }
  await local.change({ kind: 'counted', id, totalCount });
}

/** The region with the newest complete copy that `accepts`, if it has writes or names that this copy lacks. */
export function newestRelay({ placement, copy }: Followed, survey: Survey, accepts: (point: Point) => boolean): Region | null {
  let newest: { readonly region: Region; readonly point: Point } | null = null;
  for (const { region, state } of survey.reached) {
    const report = state.reports.find(({ id }) => id === placement.id);
    const point = report?.state === 'copy' ? report.point : null;
    if (point === null || point.changed > point.position || !mayHold(placement.settings, region)) continue;
    if (!accepts(point) || !improves(point, copy)) continue;
    if (newest === null || (point.epoch - newest.point.epoch || point.position - newest.point.position) > 0)
      newest = { region, point };
  }
  return newest?.region ?? null;
}

function improves(point: Point, copy: Copy): boolean {
  if (point.epoch !== copy.epoch) return point.epoch > copy.epoch;
  return isExact(copy) ? point.changed > copy.position : point.position >= Math.max(copy.position, copy.changed);
}
