import type { ReadTables } from '@env-cli/keyspace';
import { hasNamesIn, type Scope, selects } from '@env-cli/regions';

import { readDeliveries } from './delivery-rows.ts';
import type { MirrorRow } from './mirror-row.ts';
import { readMirrors } from './mirror-rows.ts';
import { readOutbox } from './outbox-rows.ts';

/** Rows that are searched for a name of one slot. With more, the mirror is assumed to have one. */
const slotRowsMax = 1_000;

/** The mirrors that can deliver names of a placement, but only while this region is its home. */
export function homeMirrorsOf(tables: ReadTables, placement: Scope): MirrorRow[] {
  return readMirrors(tables, placement.namespace).filter(
    ({ namespace, deleting, definition: { prefix, regions } }) =>
      !deleting && regions !== 'copies' && hasNamesIn(placement, { namespace, prefix }),
  );
}

/** Whether a mirror has delivered, owes or has abandoned an environment of a placement. */
export function hasRowsIn(tables: ReadTables, { id }: MirrorRow, placement: Scope): boolean {
  const limit = placement.slot === undefined ? 1 : slotRowsMax;
  return [readDeliveries, readOutbox].some((read) => {
    const names = read(tables, id, placement.prefix, limit).map(({ environment }) => environment);
    return names.some((name) => selects(placement, name)) || names[limit - 1]?.startsWith(placement.prefix) === true;
  });
}
