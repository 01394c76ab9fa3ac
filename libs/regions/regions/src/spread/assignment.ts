import { nameHash } from './name-hash.ts';

/** For each slot: its home, and then the regions of its copies. */
export type SlotTable = readonly (readonly string[])[];

export interface Assignment {
  /** Lets different placements choose different regions. */
  readonly salt: string;
  /** At least one. */
  readonly regions: readonly string[];
  /** The regions of each slot, with its home. Null for all. */
  readonly copyCount: number | null;
  /** One of `regions`. Null if the homes are spread too. */
  readonly home: string | null;
}

interface Row {
  /** Counts as load, but does not move. */
  readonly pinned: string | null;
  readonly regions: string[];
  /** Higher for a region that suits the slot better. */
  readonly rankOf: (region: string) => number;
}

/**
 * Rendezvous hashing with bounded loads: gives all regions nearly the same number of homes and of copies. It changes the previous
 * table only as far as this needs, so a region that joins or leaves moves only its share.
 */
export function assignSlots(previous: SlotTable, { salt, regions, copyCount, home }: Assignment): SlotTable {
  const sorted = regions.toSorted();
  const rowOf = (slot: number, pinned: string | null, kept: readonly string[]): Row => ({
    pinned,
    regions: kept.filter((region) => region !== pinned && regions.includes(region)),
    // A region that has the slot already needs no fill.
    rankOf: (region) => Number(previous[slot]!.includes(region)) + nameHash(`${salt} ${slot} ${region}`) / 2 ** 32,
  });
  const homes = previous.map((row, slot) => rowOf(slot, null, home === null ? row.slice(0, 1) : [home]));
  if (home === null) balance(homes, sorted, 1);
  const copies = previous.map((row, slot) => rowOf(slot, homes[slot]!.regions[0]!, row));
  balance(copies, sorted, Math.min(copyCount ?? Infinity, regions.length) - 1);
  return copies.map((row) => [row.pinned!, ...row.regions.toSorted()]);
}

/** Gives each row `width` regions, and then evens out the loads. */
function balance(rows: readonly Row[], regions: readonly string[], width: number): void {
  const loads = new Map(regions.map((region) => [region, rows.filter((row) => has(row, region)).length]));
  const loadOf = (region: string): number => loads.get(region)!;
  const add = (row: Row, region: string): void => {
    row.regions.push(region);
    loads.set(region, loadOf(region) + 1);
  };
  const remove = (row: Row, region: string): void => {
    row.regions.splice(row.regions.indexOf(region), 1);
    loads.set(region, loadOf(region) - 1);
  };
  for (const row of rows) {
    const byMerit = (a: string, b: string): number => loadOf(a) - loadOf(b) || row.rankOf(b) - row.rankOf(a);
    while (row.regions.length > width) remove(row, row.regions.toSorted(byMerit).at(-1)!);
    while (row.regions.length < width) add(row, regions.filter((region) => !has(row, region)).toSorted(byMerit)[0]!);
  }
  for (let move = nextMove(rows, loads); move !== null; move = nextMove(rows, loads)) {
    remove(move.row, move.from);
    add(move.row, move.to);
  }
}

/** The cheapest move between the two regions whose loads differ most. Null if no move makes the loads more even. */
function nextMove(
  rows: readonly Row[],
  loads: ReadonlyMap<string, number>,
): { readonly row: Row; readonly from: string; readonly to: string } | null {
  const rising = [...loads].toSorted((a, b) => a[1] - b[1]);
  for (const [to, low] of rising) {
    for (const [from, high] of rising.toReversed()) {
      if (high - low < 2) break;
      const moves = rows
        .filter((row) => row.regions.includes(from) && !has(row, to))
        .map((row) => ({ row, from, to, gain: row.rankOf(to) - row.rankOf(from) }));
      if (moves.length > 0) return moves.reduce((best, move) => (move.gain > best.gain ? move : best));
    }
  }
  return null;
}

function has({ pinned, regions }: Row, region: string): boolean {
  return pinned === region || regions.includes(region);
}
