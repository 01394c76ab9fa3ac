import { originOfRow } from '@env-cli/environments';
import { afterPrefix, environmentKeyBytes, EnvironmentRow, keyAfter, nameOfKey, type ReadTables } from '@env-cli/keyspace';
import { accountsFor, type Federation, isHead, keptByHome, type NameRange, placedById, selects } from '@env-cli/regions';

import { pageLimits } from '../pages.ts';

/** The deleted names whose deletions the home lacks. `range` must be that of one page. */
export function lostDeletionsIn(federation: Federation | null, tables: ReadTables, id: number, range: NameRange): string[] {
  const placed = federation && placedById(federation, id);
  if (placed?.holding.kind !== 'dropping') return [];
  const { placement } = placed;
  if (isHead(placement)) return [];
  const { namespace, prefix, tenure } = placement;
  const after = (name: string): Uint8Array => keyAfter(environmentKeyBytes(namespace, name));
  const rows = tables.range('environments', {
    from: after(range.after > prefix ? range.after : prefix),
    to: range.upTo === null ? afterPrefix(namespace, prefix) : after(range.upTo),
    limit: pageLimits.scanMax,
  });
  const kept = keptByHome(tenure);
  return rows.flatMap(({ key, value }) => {
    const row = new EnvironmentRow(namespace, nameOfKey(key), value);
    const origin = row.isLive || !selects(placement, row.name) ? null : originOfRow(federation!, placement, row);
    return origin === null || accountsFor(kept, origin) ? [] : [row.name];
  });
}
