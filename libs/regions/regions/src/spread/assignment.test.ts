import { expect, test } from '@jest/globals';

import { regionLimits } from '../limits.ts';
import { assignSlots, type SlotTable } from './assignment.ts';
import { slotIndexOf } from './name-hash.ts';

const { slotsMax, regionsMax } = regionLimits;
const names = Array.from({ length: regionsMax }, (_, at) => `r${at}`);
const empty: SlotTable = Array.from({ length: slotsMax }, () => []);

function fillsBetween(before: SlotTable, after: SlotTable): number {
  return after.flatMap((row, slot) => row.filter((region) => !before[slot]!.includes(region))).length;
}

function rangeOf(held: readonly string[], regions: readonly string[]): number {
  const loads = regions.map((region) => held.filter((each) => each === region).length);
  return Math.max(...loads) - Math.min(...loads);
}

test.each([
  [1, null],
  [2, null],
  [3, null],
  [3, 'r0'],
  [5, null],
])('with %i copies and the home %s, each join and each leave moves one share and keeps the loads even', (copyCount, home) => {
  const growing = names.map((_, at) => names.slice(0, at + 1));
  const shrinking = names.slice(1).map((_, at) => ['r0', ...names.slice(at + 2)]);
  let before = { table: empty, count: 0 };
  for (const regions of [...growing, ...shrinking]) {
    const assignment = { salt: 'shops/', regions, copyCount, home };
    const table = assignSlots(before.table, assignment);
    for (const row of table) expect(new Set(row).size).toBe(Math.min(copyCount, regions.length));
    expect(table.flat().filter((region) => !regions.includes(region))).toEqual([]);
    expect(fillsBetween(before.table, table)).toBeLessThanOrEqual(
      (1.2 * slotsMax * copyCount) / Math.max(before.count, regions.length),
    );
    expect(
      rangeOf(
        table.flat(),
        regions.filter((region) => region !== home),
      ),
    ).toBeLessThanOrEqual(1);
    const homes = table.map((row) => row[0]!);
    expect(home === null ? rangeOf(homes, regions) <= 1 : homes.every((each) => each === home)).toBe(true);
    expect(assignSlots(table, assignment)).toEqual(table);
    expect(assignSlots(before.table, { ...assignment, regions: regions.toReversed() })).toEqual(table);
    before = { table, count: regions.length };
  }
});

test('the slot of a name depends on its first segment after the prefix, and never changes', () => {
  const slots = ['shops/1', 'shops/1/till', 'shops/2', 'shops/berlin/a/b'].map((name) => slotIndexOf('shops/', name, slotsMax));
  expect(slots).toEqual([15, 15, 95, 114]);
});
