import { readProgress } from '@env-cli/keyspace';
import {
  delayMsOf,
  type Federation,
  isInside,
  lacksPolicies,
  manages,
  mayHold,
  nextStamp,
  ownRegion,
  type Placed,
  placedById,
  type Placement,
  type Region,
  type Scope,
} from '@env-cli/regions';

import type { HoldingReport } from '../messages.ts';
import { fetchPolicies } from '../receiver/fetch-policies.ts';
import { beginFill, newestRelay } from '../receiver/fills.ts';
import { orError, RegionError } from '../region-error.ts';
import { type Survey, surveyAllMembers, surveyRegions } from '../survey.ts';
import { requireFailoverAt } from './failover.ts';
import { isGivenUp, lostRegionsOf, lostSlotsOf } from './lost-slots.ts';
import { activeFederation, type Operation, regionNamed, requireHome, requirePlacement, scopeWords } from './operation.ts';
import { configure, settingsAfter } from './settings.ts';
import { sharedElsewhere } from './shared-placements.ts';
import { type Accepted, requireTakeable } from './takeable-copy.ts';
import { requireNoWaitingChange } from './waiting-changes.ts';

/** The time that a move waits for a step of another region. */
const stepMsMax = 15_000;
/** Writes pause until the target has all of them, so it must not be further behind than this number of revisions. */
const targetLagRevisionsMax = 20_000;
/** The time that a target has to catch up, for example with the previous move, and the pause between two questions. */
const catchUpMsMax = 3_000;
const catchUpPauseMs = 50;
/** Attempts to take a home while its copy changes. */
const takeAttemptsMax = 5;
const behind = 'is too far behind';
const incomplete = 'is not complete';
/** A forced move outranks this many planned ones that the other side of a cut has made. */
const forcedSteps = 1_024;

/** False if no move of a placement was ever forced. */
export function mayHaveBeenForced({ epoch }: Placement['tenure']): boolean {
  return epoch >= nextStamp(0, 0, forcedSteps);
}

/** A planned move, at the home. It loses no write, and resolves when the target is the home. */
export async function moveHome(operation: Operation, scope: Scope & { readonly abandons?: boolean }, to: string): Promise<void> {
  const { local, propose } = operation;
  const federation = await activeFederation(operation);
  const target = regionNamed(federation, to);
  const { placement } = requirePlacement(federation, scope);
  const { id, settings, tenure } = placement;
  if (tenure.home !== target.number) {
    requireHome(federation, scope);
    if (!isInside(settings, target)) throw outsideError(to, scope, settings.stay);
    if (!mayHold(settings, target))
      throw RegionError.withNextStep(
        'not-ready',
        `the region ${to} has no copy of ${scope.prefix}. Add it with \`env-cli placement set ${scopeWords(scope)} --copies ${settings.copiesToAll ? 'all' : [...settings.copies, to].join(',')}\``,
      );
    if (delayMsOf(settings, to) > 0)
      throw RegionError.withNextStep(
        'not-ready',
        `the region ${to} follows with a delay. End it with \`env-cli placement set ${scopeWords(scope)} --follow-after ${to}=0s\``,
      );
    const problem = await awaitTarget(operation, federation, placement, target);
    if (problem !== null)
      throw RegionError.withNextStep(
        'not-ready',
        `the copy of ${scope.prefix} in the region ${to} ${problem}. Check \`env-cli region status\`, and try again`,
      );
    // This check is the last one, because the wait above can be long. The slots of a spread placement do not move with its head.
    if (scope.abandons !== true && settings.spread === undefined)
      await requireNoWaitingChange(
        operation,
        scope,
        'A move would fail the requests, and leave the values without an end. Wait for them, or add --abandon',
      );
    await local.change(
      { kind: 'hand-home', id, to: target.number, epoch: nextStamp(tenure.epoch, local.ports.random()) },
      propose,
    );
  }
  if (await waitFor(operation, id, (placed) => placed.placement.tenure.start !== null)) {
    const { homeName, previous } = (await current(operation, id)).placement.tenure;
    if (homeName === to || previous?.home === target.number) return;
    throw RegionError.withNextStep(
      'changed',
      `the region ${homeName} has taken the home of ${scope.prefix} meanwhile. Run the command again`,
    );
  }
  throw RegionError.withNextStep(
    'unreached',
    `the region ${to} has not confirmed the move, so ${scope.prefix} may have no home. Wait for it, or move the home back with --force`,
  );
}

async function awaitTarget(
  { local, signal }: Operation,
  federation: Federation,
  placement: Placement,
  target: Region,
): Promise<string | null> {
  const { clock } = local.ports;
  const { id, tenure } = placement;
  for (const untilMs = clock.monotonicMs() + catchUpMsMax; ; await local.pause(catchUpPauseMs, signal)) {
    const revision = await local.read('any', (_, tables) => readProgress(tables).revision);
    const { reached, unreached } = await surveyRegions(local, federation, signal, [target]);
    if (unreached[0] !== undefined) throw unreached[0].error;
    requireFailoverAt(target.name, reached[0]!.state, placement);
    const problem = problemOfTarget(
      reached[0]!.state.reports.find((report) => report.id === id),
      tenure.epoch,
      revision,
    );
    if ((problem !== behind && problem !== incomplete) || clock.monotonicMs() >= untilMs) return problem;
  }
}

/** Why a region cannot become the home now. `revision` is that of the home before it asked for the report. */
export function problemOfTarget(report: HoldingReport | undefined, epoch: number, revision: number): string | null {
  if (report?.state === 'names-exist' || report?.state === 'overlap') return 'is blocked by names that the region has already';
  if (report?.state !== 'copy' && report?.state !== 'shared') return incomplete;
  // A fill follows. The source reports this also for a copy that has missed several moves.
  if (report.problem === 'compacted') return behind;
  if (report.problem !== null) return `takes no changes (${report.problem})`;
  if (report.state === 'shared') return null;
  return report.point?.epoch !== epoch || revision - report.point.position > targetLagRevisionsMax ? behind : null;
}

export interface ForcedMove extends Scope {
  /** Takes the home even if no reachable region has all environments. */
  readonly acceptsIncomplete: boolean;
  /** For a spread placement: the regions whose slots move. Defaults to the only one that does not respond. */
  readonly lostRegions?: readonly string[];
}

/** A forced move to this region. It first takes the newest copy that it can reach. Returns what that copy lacked. */
export async function takeHome(operation: Operation, request: ForcedMove): Promise<string[]> {
  const federation = await activeFederation(operation);
  const { placement } = requirePlacement(federation, request);
  return takeHomeAfter(
    operation,
    await surveyAllMembers(operation.local, federation, operation.signal),
    placement.id,
    request.acceptsIncomplete ? 'mixed' : 'complete',
  );
}

/** {@link takeHome} for a spread placement. It leaves the lost slots of which only other regions have a copy to those. */
export async function takeSlots(operation: Operation, request: ForcedMove): Promise<string[]> {
  const survey = await surveyAllMembers(operation.local, await activeFederation(operation), operation.signal);
  const federation = await activeFederation(operation);
  const head = requirePlacement(federation, request);
  const { prefix, settings } = head.placement;
  const homeless = lostSlotsOf(federation, head, survey);
  const lostRegions = lostRegionsOf(homeless, request.lostRegions ?? []);
  const lost = homeless.filter((slot) => isGivenUp(slot, lostRegions));
  if (lost.length === 0)
    throw RegionError.withNextStep(
      'not-ready',
      `${homeless.length === 0 ? 'all' : 'the named'} homes of ${prefix} respond. Move it without --force, which loses no write`,
    );
  const missing = lost.filter(({ heir }) => heir === null).length;
  if (missing > 0 && !request.acceptsIncomplete)
    throw RegionError.withNextStep(
      'not-ready',
      `no region that responds has a complete copy of ${missing} slots of ${prefix}. Restore their home from a backup. ` +
        'With --accept-incomplete, the placement continues, and their environments can be missing or outdated',
    );
  if (missing > 0 && !isInside(settings, ownRegion(federation))) throw outsideError(federation.name, request, settings.stay);
  for (const { id, heir } of lost)
    if (heir === null || heir === federation.name)
      await takeHomeAfter(operation, survey, id, heir === null || id === head.placement.id ? 'mixed' : 'complete');
  return missing === 0 ? [] : [`the environments of ${missing} slots can be missing, or older than the others`];
}

/** Takes a home that this region had before it was restored. */
export async function takeFormerHome(operation: Operation, survey: Survey, id: number): Promise<void> {
  await waitFor(operation, id, ({ holding }) => holding.kind !== 'checking');
  const { holding } = await current(operation, id);
  // The backup is older than the placement, and has its environments as local ones.
  if (holding.kind === 'blocked' && holding.by === 'environments')
    await operation.local.change({ kind: 'adopt', id }, operation.propose);
  await takeHomeAfter(operation, survey, id, 'missing');
}

/** {@link takeHome} with the states of the other regions. */
async function takeHomeAfter(operation: Operation, survey: Survey, id: number, accepted: Accepted): Promise<string[]> {
  const { epoch } = (await current(operation, id)).placement.tenure;
  for (let attempts = 1; ; attempts++) {
    const result = await orError(attemptTakeHome(operation, survey, id, accepted));
    if (!(result instanceof RegionError)) return result;
    // The leader fills a copy without a home by itself, and can be first. Another move needs a new decision of the operator.
    const isSameTenure = result.code === 'changed' && (await current(operation, id)).placement.tenure.epoch === epoch;
    if (!isSameTenure || attempts === takeAttemptsMax) throw result;
  }
}

async function attemptTakeHome(operation: Operation, survey: Survey, id: number, accepted: Accepted): Promise<string[]> {
  const { local, propose } = operation;
  await waitFor(operation, id, ({ holding }) => holding.kind !== 'checking' && holding.kind !== 'dropping');
  const { federation, placement, holding } = await current(operation, id);
  const { prefix, settings, tenure } = placement;
  if (!manages(federation, { placement, holding })) {
    if (!isInside(settings, ownRegion(federation))) throw outsideError(federation.name, placement, settings.stay);
    if (tenure.start !== null && survey.reached.some(({ region }) => region.number === tenure.home))
      throw RegionError.withNextStep(
        'not-ready',
        `the home of ${prefix}, the region ${tenure.homeName}, responds. Move it without --force, which loses no write`,
      );
    await takeNewestCopy(operation, survey, id);
  }
  // The newest copy can have completed a planned move to this region.
  const filled = await current(operation, id);
  let gap: string | null = null;
  if (!manages(filled.federation, filled)) {
    gap = requireTakeable(filled.federation, filled, accepted);
    const acceptsIncomplete = accepted === 'mixed' || gap !== null;
    const epoch = nextStamp(tenure.epoch, local.ports.random(), forcedSteps);
    await local.change({ kind: 'take-home', id, replaces: tenure.epoch, epoch, acceptsIncomplete }, propose);
  }
  // New settings could outrank those that the lost home has narrowed, so they are written only if this region is not among the copies.
  const after = await current(operation, id);
  if (!after.placement.settings.copies.includes(federation.name))
    await configure(operation, after.placement, settingsAfter(after.federation, after.placement.settings, {}));
  return gap === null ? [] : [gap];
}

async function takeNewestCopy(operation: Operation, survey: Survey, id: number): Promise<void> {
  const { federation, placement, holding: copy } = await current(operation, id);
  const isShared = sharedElsewhere(survey).includes(id) && mayHold(placement.settings, ownRegion(federation));
  if (isShared && !(await waitFor(operation, id, ({ holding }) => holding.kind !== 'shared' || holding.phase === 'open')))
    throw RegionError.withNextStep(
      'not-ready',
      `this region is still being filled with ${placement.prefix}. Run the command again`,
    );
  if (copy.kind !== 'copy') return;
  const regions = survey.reached.map(({ region }) => region);
  // If only the lost home has the newest policies, the earlier ones stay.
  if (lacksPolicies(placement))
    await orError(fetchPolicies(operation.local, { federation, placement, regions }, operation.signal));
  const source = newestRelay({ placement, copy }, survey, () => true);
  if (source === null) return;
  if (copy.fill?.relay?.region !== source.number || copy.problem !== null)
    await beginFill(operation.local, { federation, source, placement, copy }, null, operation.signal);
  if (await waitFor(operation, id, ({ holding }) => holding.kind !== 'copy' || holding.fill === null)) return;
  throw RegionError.withNextStep(
    'not-ready',
    `the newer copy of ${placement.prefix} in the region ${source.name} does not arrive. Run the command again, or move the home to that region`,
  );
}

type Current = Placed & { readonly federation: Federation };

async function current({ local }: Operation, id: number): Promise<Current> {
  const federation = (await local.federation('any'))!;
  const placed = placedById(federation, id);
  if (placed === null || placed.placement.settings.isRemoved)
    throw new RegionError('changed', 'the placement was removed meanwhile');
  return { ...placed, federation };
}

/** Returns false if the condition does not hold, and the holding has made no progress for {@link stepMsMax}. */
async function waitFor(operation: Operation, id: number, holds: (placed: Placed) => boolean): Promise<boolean> {
  const { local, signal } = operation;
  let last = { token: -1, atMs: 0 };
  for (;;) {
    const { appliedCount } = local;
    const placed = await current(operation, id);
    if (holds(placed)) return true;
    const atMs = local.ports.clock.monotonicMs();
    const token = 'token' in placed.holding ? placed.holding.token : 0;
    if (token !== last.token) last = { token, atMs };
    if (atMs >= last.atMs + stepMsMax) return false;
    await local.advanced(appliedCount, last.atMs + stepMsMax - atMs, signal);
  }
}

export function outsideError(name: string, { prefix }: Scope, stay: readonly string[]): RegionError {
  return RegionError.withNextStep(
    'residency',
    `${prefix} must stay in ${stay.join(' or ')}, and the certificate of the region ${name} lacks that jurisdiction. Choose another region`,
  );
}
