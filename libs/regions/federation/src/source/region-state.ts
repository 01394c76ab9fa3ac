import { positionOf } from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import {
  allPlaced,
  conflictsIn,
  directoryFor,
  type Federation,
  type Holding,
  type KnownPlacement,
  lacksPolicies,
  partnersOf,
  type Placed,
  type RegionIdentity,
  sharedNames,
  type Sharing,
} from '@env-cli/regions';
import { unreachable } from '@env-cli/support';

import { waitingChangeIn } from '../admin/waiting-changes.ts';
import type { HoldingReport, ResponseOf, SiteRisk } from '../messages.ts';

export type RegionState = ResponseOf<'state'>;

/** What this region tells another one about itself. The reports name placements only by their ids. */
export function regionStateOf(
  federation: Federation,
  tables: ReadTables,
  receiver: RegionIdentity,
  siteRisk: SiteRisk | null,
): RegionState {
  const { revision, featureLevel } = positionOf(tables);
  const reports = allPlaced(federation).map((placed) => reportOf(federation, tables, placed));
  return {
    number: federation.number,
    revision,
    featureLevel,
    directory: directoryFor(federation, receiver),
    reports,
    ...(siteRisk && { siteRisk }),
  };
}

function reportOf(federation: Federation, tables: ReadTables, { placement, holding }: Placed): HoldingReport {
  const { id, settings, tenure, held } = placement;
  const copy = holding.kind === 'copy' ? holding : null;
  const hasConflicts = conflictsIn(tables, placement).next().done !== true;
  const former = held?.until
    ? {
        fromMs: held.fromMs,
        untilMs: held.until.timeMs,
        isErased:
          !hasConflicts &&
          readProgress(tables).sweptRevision >= held.until.revision &&
          waitingChangeIn(tables, placement) === null,
      }
    : null;
  return {
    id,
    stamp: settings.stamp,
    epoch: tenure.epoch,
    state: stateOf(holding),
    point: copy && {
      epoch: copy.epoch,
      source: copy.source,
      lineage: copy.lineage,
      position: copy.position,
      changed: copy.changed,
    },
    problem: holding.kind === 'shared' ? problemOfSharing(federation, placement, holding) : (copy?.problem ?? null),
    fill: copy?.fill ? { takenCount: copy.fill.takenCount, totalCount: copy.fill.totalCount } : null,
    hasConflicts,
    hasSharedConflicts: holding.kind === 'shared' && sharedNames(tables, 'conflicts', placement).next().done !== true,
    ...(lacksPolicies(placement) && { lacksPolicies: true }),
    former,
  };
}

function problemOfSharing(federation: Federation, placement: KnownPlacement, { sources }: Sharing): HoldingReport['problem'] {
  const partners = partnersOf(federation, placement);
  return (
    sources.find(({ region, problem }) => problem !== null && partners.some(({ number }) => number === region))?.problem ?? null
  );
}

const statesByPhase = { filling: 'filling', open: 'shared', leaving: 'dropping', ending: 'none' } as const;

function stateOf(holding: Holding): HoldingReport['state'] {
  switch (holding.kind) {
    case 'reserved':
    case 'checking':
      return 'checking';
    case 'blocked':
      return holding.by === 'environments' ? 'names-exist' : 'overlap';
    case 'copy':
      return holding.fill === null ? 'copy' : 'filling';
    case 'shared':
      return statesByPhase[holding.phase];
    case 'home':
    case 'dropping':
      return holding.kind;
    case 'remote':
    case 'ended':
      return 'none';
    default:
      return unreachable(holding);
  }
}
