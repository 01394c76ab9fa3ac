import { isDeepStrictEqual } from 'node:util';

import { readProgress } from '@env-cli/keyspace';
import {
  type Federation,
  isAtTarget,
  isHead,
  isInside,
  nextStamp,
  otherRegions,
  ownRegion,
  placedById,
  type Placement,
  type PlacementSettings,
  type Region,
  slotsOf,
  type SlotStep,
  targetOf,
  type Targets,
  targetsOf,
} from '@env-cli/regions';

import { problemOfTarget } from '../admin/moves.ts';
import { regionNamed } from '../admin/operation.ts';
import type { LocalRegion } from '../local-region.ts';
import type { HoldingReport } from '../messages.ts';
import { hasEnvironments } from '../pages.ts';
import type { Tasks } from '../receiver/task-set.ts';
import { surveyRegions } from '../survey.ts';

/** Slots of one home that move at the same time. Each step of a slot restarts the feeds that contain it. */
const movingSlotsMax = 32;

/** Adds the tasks with which this home moves its slots to their targets. Silence only postpones a move. */
export function addSlotTasks(
  tasks: Tasks,
  local: LocalRegion,
  federation: Federation,
  isHeard: (region: Region) => boolean,
): void {
  for (const { id } of federation.placements.filter((head) => isHead(head) && strayedSlots(federation, head).length > 0))
    tasks.set(`slots ${id}`, {
      name: 'move of slots',
      run: (signal) => moveSlots(local, id, isHeard, signal),
    });
}

/** Searches for own environments in all new slots of a placement. */
export async function checkSlots(
  local: LocalRegion,
  federation: Federation,
  { namespace, prefix, slot }: Placement,
): Promise<void> {
  const isEmpty = !(await hasEnvironments(local, { namespace, prefix }));
  const steps: SlotStep[] = [];
  for (const { placement, holding } of slotsOf(federation, { namespace, prefix, slot: slot! }))
    if (holding.kind === 'checking')
      steps.push({ kind: 'checked', id: placement.id, isFree: isEmpty || !(await hasEnvironments(local, placement)) });
  await local.change({ kind: 'steps', steps });
}

interface Strayed {
  readonly slot: Placement;
  readonly targets: Targets;
  /** With the home first. */
  readonly target: readonly string[];
}

function strayedSlots(federation: Federation, head: Placement): Strayed[] {
  const own = slotsOf(federation, head).filter(({ holding }) => holding.kind === 'home');
  const targets = own.length === 0 ? null : targetsOf(federation, head);
  if (targets === null) return [];
  return own
    .filter(({ placement }) => !isAtTarget(targets, placement))
    .map(({ placement: slot }) => ({ slot, targets, target: targetOf(targets, slot) }));
}

/** Takes one step for each slot: add the new copies, hand over the home when they are filled, and then drop the old ones. */
async function moveSlots(
  local: LocalRegion,
  id: number,
  isHeard: (region: Region) => boolean,
  signal: AbortSignal,
): Promise<void> {
  const read = () =>
    local.read('any', (state, tables) => {
      const head = placedById(state!, id)?.placement;
      return {
        federation: state!,
        strayed: head === undefined ? [] : strayedSlots(state!, head),
        revision: readProgress(tables).revision,
      };
    });
  const before = await read();
  const asked = otherRegions(before.federation).filter(
    (region) => isHeard(region) && before.strayed.some(({ target }) => target.includes(region.name)),
  );
  const { reached } = await surveyRegions(local, before.federation, signal, asked);
  const { federation, strayed } = await read();
  const reportOf = (slot: Pick<Placement, 'id'>, name: string): HoldingReport | undefined =>
    reached.find(({ region }) => region.name === name)?.state.reports.find((report) => report.id === slot.id);
  const isReady = (slot: Placement, name: string): boolean => {
    if (name === federation.name) return true;
    const report = reportOf(slot, name);
    // With older settings, the region can be about to drop its copy.
    return (
      report?.stamp === slot.settings.stamp &&
      reportOf({ id }, name)?.lacksPolicies !== true &&
      slot.settings.copies.includes(name) &&
      problemOfTarget(report, slot.tenure.epoch, before.revision) === null
    );
  };
  // A region that cannot take a slot must not keep the other slots waiting.
  const isAwaited = (slot: Placement, name: string): boolean => !isReady(slot, name) && canFill(reportOf(slot, name));
  const moving = strayed.filter(({ slot, target }) => target.some((name) => isAwaited(slot, name))).slice(0, movingSlotsMax);
  // The end of a fill restarts the feed for which the writes of a handed slot wait.
  const filling = new Set(
    moving.flatMap(({ slot, target }) => target.filter((name) => slot.settings.copies.includes(name) && isAwaited(slot, name))),
  );
  const steps = strayed.flatMap((each): SlotStep[] => {
    const { slot, target } = each;
    const [home = federation.name] = target;
    if (home !== federation.name && isReady(slot, home) && !filling.has(home)) {
      const epoch = nextStamp(slot.tenure.epoch, local.ports.random());
      return [{ kind: 'hand-home', id: slot.id, to: regionNamed(federation, home).number, epoch }];
    }
    const isComplete = home === federation.name && target.every((name) => isReady(slot, name));
    const added = moving.includes(each) ? target.filter((name) => isAwaited(slot, name) && !filling.has(name)) : [];
    const settings = {
      ...slot.settings,
      ...slotSettings(federation, each, isComplete ? target : [...slot.settings.copies, ...added]),
    };
    // A region that has missed a wider jurisdiction does not accept it from a home outside.
    const report = reportOf(slot, home);
    if (report?.state === 'copy' && report.stamp < slot.settings.stamp) settings.stay = each.targets.settings.stay;
    if (isDeepStrictEqual(settings, slot.settings)) return [];
    const stamp = nextStamp(settings.stamp, local.ports.random());
    return [{ kind: 'configure', id: slot.id, replaces: settings.stamp, settings: { ...settings, stamp } }];
  });
  if (steps.length > 0) await local.change({ kind: 'steps', steps });
}

function canFill(report: HoldingReport | undefined): boolean {
  return report?.problem === null && report.state !== 'names-exist' && report.state !== 'overlap';
}

/** A recall does not wait for the new copies. Only a home outside of the jurisdictions keeps its slot until the move. */
function slotSettings(
  federation: Federation,
  { slot, targets: { settings: wanted } }: Strayed,
  holders: readonly string[],
): Partial<PlacementSettings> {
  const others = otherRegions(federation).filter((region) => holders.includes(region.name) && isInside(wanted, region));
  const own = ownRegion(federation);
  const wider = slot.settings.stay.length === 0 ? [] : [...new Set([...slot.settings.stay, ...wanted.stay])].toSorted();
  return {
    copies: [own, ...others].map(({ name }) => name).toSorted(),
    stay: isInside(wanted, own) ? wanted.stay : wider,
    outside: wanted.outside,
  };
}
