import {
  type Federation,
  isHead,
  isInside,
  isLeaving,
  isSlot,
  mayHold,
  ownRegion,
  type Placement,
  type Region,
} from '@env-cli/regions';

import { RegionError } from '../region-error.ts';
import { surveyRegions } from '../survey.ts';
import { type Operation, scopeWords } from './operation.ts';

/** The time that a removal waits for the next slot to leave the region. */
const slotMsMax = 15_000;
/** The time in which watches follow the last slots out of the region. A removed region serves no calls. */
const graceMs = 3_000;

/** Lets the slots of a region move to the others, and waits for this. They continue to move if the wait fails. */
export async function drainRegion(operation: Operation, federation: Federation, region: Region): Promise<void> {
  const { local, signal } = operation;
  const { name } = region;
  if (
    !federation.placements.some((head) => isHead(head) && mayHold(head.settings, region)) &&
    slotsIn(federation, region).length === 0
  )
    return;
  const homed = slotsIn(federation, region).find((slot) => needs(slot, region));
  if (homed !== undefined && (await surveyRegions(local, federation, signal, [region])).reached.length === 0)
    throw RegionError.withNextStep(
      'not-ready',
      `the region ${name} is a home of ${homed.prefix}, and does not respond. If it is lost, first run ` +
        `\`env-cli placement move ${scopeWords(homed)} --to ${federation.name} --force --reason '${name} is lost'\``,
    );
  await setLeaving(operation, federation, region, true);
  await awaitSlots(operation, region);
  await local.pause(graceMs, signal);
  // A home that had not learned of the departure can have given the region another slot.
  await awaitSlots(operation, region);
}

async function awaitSlots({ local, signal }: Operation, region: Region): Promise<void> {
  const { name } = region;
  for (let last = { count: Infinity, atMs: 0 }; ;) {
    const { appliedCount } = local;
    const left = slotsIn((await local.federation('any'))!, region);
    const atMs = local.ports.clock.monotonicMs();
    if (left.length < last.count) last = { count: left.length, atMs };
    if (left.length === 0) return;
    if (atMs >= last.atMs + slotMsMax)
      throw RegionError.withNextStep(
        'not-ready',
        `the region ${name} is leaving, and still has ${left.length} slots. Wait for them with \`env-cli placement wait ${scopeWords(left[0]!)}\`, ` +
          `and run the command again. To keep the region, run \`env-cli region add ${name}\``,
      );
    await local.advanced(appliedCount, last.atMs + slotMsMax - atMs, signal);
  }
}

export async function setLeaving(
  { local, propose }: Operation,
  federation: Federation,
  region: Region,
  leaves: boolean,
): Promise<void> {
  if (isLeaving(region) === leaves) return;
  const next = Math.max(...federation.regions.map(({ departure = 0 }) => departure)) + 1;
  const departure = isLeaving({ departure: next }) === leaves ? next : next + 1;
  await local.learn({ regions: [{ ...region, departure }], placements: [] }, ownRegion(federation), propose);
}

/** Without the slots that no other region may have. */
function slotsIn({ placements, regions }: Federation, region: Region): Placement[] {
  const others = regions.filter(({ name, isRemoved }) => name !== region.name && !isRemoved);
  return placements.filter(
    (slot) =>
      isSlot(slot) &&
      !slot.settings.isRemoved &&
      (mayHold(slot.settings, region) || needs(slot, region)) &&
      others.some((other) => isInside(slot.settings, other)),
  );
}

/** Whether a slot has no home without the region. */
function needs({ tenure }: Placement, { name, number }: Region): boolean {
  return tenure.homeName === name || (tenure.start === null && tenure.previous?.home === number);
}
