import { bytesOfBinaryString, environmentKey, readLive, type ReadTables } from '@env-cli/keyspace';
import type { DeliveryFacts } from '@env-cli/mirroring';
import { FederationReader, placedAt } from '@env-cli/regions';

import { isMarkedFrozen } from '../links/link-properties.ts';
import { linkLists, nextDue, readDue, readFrozen, readLinkList, readSources, subjectOfList } from '../links/link-rows.ts';

/** With more propagations than this in a namespace, any dependent can be pending. */
const propagationsMax = 1_000;

/** Only the home has a list of its frozen environments. */
function hasFrozenMark(tables: ReadTables, namespace: string, name: string): boolean {
  const row = tables.get('environments', bytesOfBinaryString(environmentKey(namespace, name)));
  const live = row === undefined ? null : readLive(namespace, name, row);
  return live !== null && isMarkedFrozen(live.properties);
}

/** The input of `deliveryVerdict`. Valid during one read. */
export function deliveryFactsOf(tables: ReadTables, federation = new FederationReader().read(tables)): DeliveryFacts {
  return {
    tables,
    federation,
    linkStateOf: (namespace, name, revision) => {
      const isPending = readSources(tables, namespace, name).some((source) => {
        const due = readDue(tables, linkLists.dependents(namespace, source));
        return due !== null && due.sinceRevision <= revision && (due.againRevision !== 0 || name > due.after);
      });
      if (isPending) return 'pending';
      const isCopy = federation !== null && placedAt(federation, namespace, name)?.holding.kind === 'copy';
      const isFrozen = isCopy ? hasFrozenMark(tables, namespace, name) : readFrozen(tables, namespace, name) !== null;
      return isFrozen ? 'frozen' : 'current';
    },
    hasPendingDependents: (namespace, prefix, revision) => {
      for (let [previous, rows] = [linkLists.dependents(namespace, ''), 0]; rows < propagationsMax; rows++) {
        const due = nextDue(tables, previous);
        const subject = due !== null && due.list > previous ? subjectOfList(due.list) : null;
        if (due === null || subject?.namespace !== namespace || subject.source === null) return false;
        if (due.sinceRevision <= revision && readLinkList(tables, due.list + prefix, '', 1).length > 0) return true;
        previous = due.list;
      }
      return true;
    },
    frozenNames: (namespace, prefix, limit) => readLinkList(tables, linkLists.frozen(namespace, prefix), '', limit),
  };
}
