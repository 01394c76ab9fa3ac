import type { Federation } from '../federation.ts';
import { isInside, mayHold, type Placement, type PlacementSettings, type Scope, type Tenure } from '../placement.ts';
import { isLeaving } from '../region.ts';
import { assignSlots, type SlotTable } from './assignment.ts';

/** What the slots of a head must become. */
export interface Targets {
  readonly table: SlotTable;
  readonly settings: PlacementSettings;
}

/**
 * Where the slots of a head belong. Each region derives this from its directory, so a region can leave while the home of the head
 * is away. Null if the settings allow no region, or exclude the fixed home.
 */
export function targetsOf(
  { regions }: Federation,
  { namespace, prefix, settings, tenure }: Omit<Placement, 'id' | 'tenure'> & { readonly tenure: Pick<Tenure, 'homeName'> },
): Targets | null {
  if (settings.spread === undefined) return null;
  const { copyCount, isHomeHashed } = settings.spread;
  let { table } = settings.spread;
  const allowed = regions.filter((region) => mayHold(settings, region));
  const staying = allowed.filter((region) => !region.isRemoved && !isLeaving(region)).map(({ name }) => name);
  // A cut can leave the fixed home outside of the jurisdiction. The slots must not wait there for an operator.
  const isOutside = regions.some((region) => region.name === tenure.homeName && !isInside(settings, region));
  const home = isHomeHashed || isOutside ? null : tenure.homeName;
  if (home === null ? staying.length === 0 : !staying.includes(home)) return null;
  // Regions leave one after the other, so that a later one does not move the share of an earlier one again.
  const leaving = allowed
    .filter(({ name }) => !staying.includes(name) && table.some((row) => row.includes(name)))
    .toSorted((a, b) => (a.departure ?? 0) - (b.departure ?? 0) || a.number - b.number)
    .map(({ name }) => name);
  do {
    leaving.shift();
    table = assignSlots(table, { salt: `${namespace} ${prefix}`, regions: [...staying, ...leaving], copyCount, home });
  } while (leaving.length > 0);
  return { table, settings };
}

/** The regions of a slot, with its home first. */
export function targetOf({ table }: Targets, { slot }: Scope): readonly string[] {
  return table[slot!.index!] ?? [];
}

/** Whether the record of a slot is as its head wants it. */
export function isAtTarget(targets: Targets, slot: Placement): boolean {
  const { settings, tenure } = slot;
  const target = targetOf(targets, slot);
  return (
    tenure.homeName === target[0] &&
    tenure.start !== null &&
    settings.copies.join() === target.toSorted().join() &&
    settings.stay.join() === targets.settings.stay.join() &&
    settings.outside === targets.settings.outside
  );
}
