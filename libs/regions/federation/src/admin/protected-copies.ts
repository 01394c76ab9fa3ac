import {
  type Federation,
  isHome,
  isSameMark,
  mayHold,
  otherRegions,
  ownerOfScope,
  type Placement,
  type Region,
} from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RegionState } from '../source/region-state.ts';
import type { Survey } from '../survey.ts';

/** The pause between two questions to the copies. */
const pauseMs = 50;

/** The scopes of new protections. */
interface ProtectedCopies {
  readonly local: LocalRegion;
  /** It must end within a few seconds. */
  readonly survey: (local: LocalRegion, federation: Federation, regions: Region[]) => Promise<Survey>;
  readonly namespace: string;
  readonly scopes: readonly string[];
}

/** Waits until all regions with a copy have the protections. Returns the names of the others. */
export async function awaitProtectedCopies(copies: ProtectedCopies, waitMs: number): Promise<string[]> {
  const { local } = copies;
  const { clock } = local.ports;
  for (const untilMs = clock.monotonicMs() + waitMs; ; await local.pause(pauseMs, new AbortController().signal)) {
    const behind = (await statesOf(copies)).filter(({ placement, state }) => state === null || !hasPolicies(state, placement));
    if (behind.every(({ state }) => state === null) || clock.monotonicMs() >= untilMs)
      return [...new Set(behind.map(({ region }) => region.name))].toSorted();
  }
}

function hasPolicies({ directory, reports }: RegionState, { id, tenure }: Placement): boolean {
  const known = directory.placements.find((each) => each.id === id)?.tenure.policies ?? null;
  return (
    isSameMark(known, tenure.policies ?? null) && reports.some((report) => report.id === id && report.lacksPolicies !== true)
  );
}

/** One item for each copy of a placement whose home is here. The state is null if the region does not respond. */
async function statesOf({
  local,
  survey,
  namespace,
  scopes,
}: ProtectedCopies): Promise<{ placement: Placement; region: Region; state: RegionState | null }[]> {
  const federation = await local.federation('strong');
  if (federation === null) return [];
  const owners = scopes
    .flatMap((scope) => ownerOfScope(federation, namespace, scope) ?? [])
    .filter((placed) => isHome(federation, placed));
  const copies = [...new Set(owners.map(({ placement }) => placement))].flatMap((placement) =>
    otherRegions(federation)
      .filter((region) => mayHold(placement.settings, region))
      .map((region) => ({ placement, region })),
  );
  const { reached } = await survey(local, federation, [...new Set(copies.map(({ region }) => region))]);
  return copies.map((copy) => ({
    ...copy,
    state: reached.find(({ region }) => region.number === copy.region.number)?.state ?? null,
  }));
}
