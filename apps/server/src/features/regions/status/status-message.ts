import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { requirePlacement } from '@env-cli/federation';
import type { Federation, Placement, Scope } from '@env-cli/regions';
import { type CopyStatus, CopyStatusSchema, type RegionsStatusResponseSchema } from '@env-cli/wire';

import { pendingOf } from './copy-status.ts';
import { failoverStatusOf } from './failover-status.ts';
import type { FederationView, RegionView } from './federation-view.ts';
import { listedPlacements, placementMessage } from './placement-messages.ts';
import { alarmsOf } from './region-alarms.ts';
import { withSlotStatus } from './spread-status.ts';

/** Alarms in one response. Each region can have several for each placement. */
const alarmsMax = 1_000;

/** The status of one placement, or of all if `scope` is null. */
export function statusMessage(view: FederationView, scope: Scope | null): MessageInitShape<typeof RegionsStatusResponseSchema> {
  const { federation, regions } = view;
  const chosen = scope && [requirePlacement(federation, scope).placement];
  return {
    region: federation.name,
    regions: regions.map(({ region, state, silentMs, feed, health }) => ({
      name: region.name,
      reached: state !== null,
      revision: BigInt(state?.revision ?? 0),
      featureLevel: state?.featureLevel ?? 0,
      ...(health !== null && { health: health.state, phi: health.phi }),
      ...(silentMs !== null && { silence: durationFromMs(Math.round(silentMs)) }),
      ...(feed !== null && { lag: durationFromMs(Math.round(feed.lagMs)) }),
    })),
    placements: (chosen ?? listedPlacements(federation)).map((placement) => ({
      placement: placementMessage(federation, placement),
      failover: failoverStatusOf(view, placement) ?? undefined,
      copies: withSlotStatus(
        view,
        placement,
        regions.map((region) => copyMessage(federation, placement, region)),
      ),
    })),
    alarms: alarmsOf(
      view,
      federation.placements.filter(({ id, slot }) => chosen === null || (slot?.head ?? id) === chosen[0]!.id),
    ).slice(0, alarmsMax),
  };
}

function copyMessage(federation: Federation, placement: Placement, view: RegionView): CopyStatus {
  const { region, state, reports } = view;
  const head = { region: region.name, pending: pendingOf(placement, view) ?? '' };
  const report = reports.get(placement.id);
  if (state === null || report === undefined)
    return create(CopyStatusSchema, { ...head, state: state === null ? 'unknown' : 'none' });
  const { point, problem, fill, former, hasConflicts } = report;
  // A restored cluster continues far above the revisions of its backup.
  const revision = (region.name === federation.name ? federation.restoredRevision : null) ?? state.revision;
  return create(CopyStatusSchema, {
    ...head,
    state: report.state,
    problem: problem ?? '',
    hasConflicts: hasConflicts || report.hasSharedConflicts,
    ...((report.state === 'home' || report.state === 'shared') && { source: region.name, position: BigInt(revision) }),
    ...(point !== null && { source: nameOf(federation, placement, point.source), position: BigInt(point.position) }),
    ...(fill !== null && { takenCount: BigInt(fill.takenCount) }),
    ...(typeof fill?.totalCount === 'number' && { totalCount: BigInt(fill.totalCount) }),
    ...(former !== null && {
      heldFrom: timestampFromMs(former.fromMs),
      heldUntil: timestampFromMs(former.untilMs),
      erased: former.isErased,
    }),
  });
}

function nameOf({ regions }: Federation, { tenure }: Placement, number: number): string {
  return number === tenure.home ? tenure.homeName : (regions.find((region) => region.number === number)?.name ?? '');
}
