import {
  type HoldingReport,
  type LocalRegion,
  RegionError,
  type RegionState,
  regionStateOf,
  type Survey,
  surveyRegions,
} from '@env-cli/federation';
import {
  allPlaced,
  delayMsOf,
  type Federation,
  mayHold,
  otherRegions,
  ownRegion,
  type Region,
  type RegionHealth,
  standingOf,
} from '@env-cli/regions';

import type { MemberRegion } from '../../../calls/regions/region.ts';
import { listedRegions } from './placement-messages.ts';

/** The time that a region has to report its state. It allows a new connection to the other side of the world. */
const surveyMsMax = 2_000;

/** One region as this one sees it. */
export interface RegionView {
  readonly region: Region;
  /** Null if the region was not asked, or did not respond. */
  readonly state: RegionState | null;
  /** By the id of the placement. */
  readonly reports: ReadonlyMap<number, HoldingReport>;
  /** Why the region did not respond to the survey. */
  readonly error: RegionError | null;
  /** Null for this region, and on a member that receives no heartbeats. */
  readonly silentMs: number | null;
  /** Null for this region, and before the first round of gossip. */
  readonly health: RegionHealth | null;
  /** The oldest copy that this region takes from there, without fills and wanted delays. Null if there is none. */
  readonly feed: { readonly position: number; readonly lagMs: number } | null;
}

export interface FederationView {
  readonly federation: Federation;
  /** Sorted by name. */
  readonly regions: readonly RegionView[];
}

/** A survey that a silent region delays only by {@link surveyMsMax}. */
export async function quickSurvey(
  local: LocalRegion,
  federation: Federation,
  regions = otherRegions(federation),
): Promise<Survey> {
  const signal = AbortSignal.timeout(surveyMsMax);
  const surveys = await Promise.all(
    regions.map((region) =>
      surveyRegions(local, federation, AbortSignal.any([signal]), [region]).catch((error: unknown): Survey => {
        if (error !== signal.reason) throw error;
        const problem = `the region ${region.name} did not respond within ${surveyMsMax / 1000} s`;
        return { reached: [], unreached: [{ region, error: new RegionError('unreached', problem) }] };
      }),
    ),
  );
  return { reached: surveys.flatMap(({ reached }) => reached), unreached: surveys.flatMap(({ unreached }) => unreached) };
}

/** Combines the local state, the heartbeats and a survey. Null outside of a federation. */
export function viewOf(member: MemberRegion, { reached, unreached }: Survey): Promise<FederationView | null> {
  return member.local.read('any', (federation, tables) => {
    if (federation === null) return null;
    const manager = standingOf(federation) === 'active' ? member.manager() : null;
    const nowMs = member.local.ports.clock.monotonicMs();
    const regions = listedRegions(federation).map((region): RegionView => {
      const isOwn = region.name === federation.name;
      const state = isOwn
        ? regionStateOf(federation, tables, ownRegion(federation), member.local.ports.siteRisk())
        : (reached.find((each) => each.region.name === region.name)?.state ?? null);
      const heartbeats = isOwn ? undefined : manager?.heartbeatsOf(region);
      const position = oldestPosition(federation, region);
      return {
        region,
        state,
        reports: new Map(state?.reports.map((report) => [report.id, report])),
        error: unreached.find((each) => each.region.name === region.name)?.error ?? null,
        silentMs: heartbeats?.silentMs(nowMs) ?? null,
        health: member.local.gossip.healthOf(region.number, nowMs),
        feed: heartbeats === undefined || position === null ? null : { position, lagMs: heartbeats.lagMs(position, nowMs) },
      };
    });
    return { federation, regions };
  });
}

function oldestPosition(federation: Federation, source: Region): number | null {
  const positions = allPlaced(federation).flatMap(({ placement, holding }) => {
    if (holding.kind === 'shared' && mayHold(placement.settings, source))
      return holding.sources.filter(({ region }) => region === source.number).map(({ revision }) => revision);
    const isFollowed = holding.kind === 'copy' && holding.source === source.number && holding.fill === null;
    return isFollowed && delayMsOf(placement.settings, federation.name) === 0 ? [holding.position] : [];
  });
  return positions.length === 0 ? null : Math.min(...positions);
}
