import type { AuditRecord } from '@env-cli/audit';

import type { CallerRights } from '../../calls/rights/caller-rights.ts';

const through = 'through ';

/** The successful reveals of one environment, without the names that a maintainer of it need not know. */
export function readsAmong(records: readonly AuditRecord[], environment: string, rights: CallerRights): AuditRecord[] {
  const objectOf = ({ namespace, object }: AuditRecord): string => {
    // Another member has already removed the name.
    if (object === through.trim()) return object;
    if (!object.startsWith(through)) return '';
    return rights.allows('list', { namespace, name: object.slice(through.length) }) ? object : through.trim();
  };
  return records
    .filter(({ outcome }) => outcome === 'allowed')
    .map((record) => ({ ...record, environments: [environment], object: objectOf(record) }));
}
