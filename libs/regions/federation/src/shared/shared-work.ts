import { entryLimits, type MergeSharedBody, rowsOfBytes, rowsOfRegisters } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { readMirrors } from '@env-cli/mirroring';
import {
  type CrdtEnvironment,
  type Federation,
  type KnownPlacement,
  overlaps,
  type SharedStep,
  type Sharing,
} from '@env-cli/regions';

/** A shared placement, as the plan of the leader has read it. */
export interface Shared {
  readonly federation: Federation;
  readonly placement: KnownPlacement;
  readonly holding: Sharing;
}

/** The work of one command. */
export const stepRowsMax = entryLimits.commandRowsMax - 1;

/** Returns a function that estimates the work of apply for one environment of a placement. */
export function workIn(tables: ReadTables, placement: KnownPlacement): (state: CrdtEnvironment, bytes: number) => number {
  const mirrors = readMirrors(tables, null).filter(({ namespace, definition: { prefix } }) =>
    overlaps(placement, { namespace, prefix }),
  );
  return (state, bytes) => rowsOfRegisters(state) + 2 * rowsOfBytes(bytes) + mirrors.length;
}

export function commandOf(
  { placement, holding }: Shared,
  step: SharedStep,
  rows = 1,
  states: MergeSharedBody['states'] = [],
): MergeSharedBody {
  return {
    kind: 'merge-shared',
    placement: placement.id,
    writer: holding.writer,
    rows: Math.min(Math.max(1, rows), stepRowsMax),
    step,
    states,
  };
}
