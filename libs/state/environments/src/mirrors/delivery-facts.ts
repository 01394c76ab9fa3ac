import { bytesOfBinaryString, environmentKey, readLive, type ReadTables } from '@env-cli/keyspace';
import type { DeliveryFacts } from '@env-cli/mirroring';
import { FederationReader, placedAt } from '@env-cli/regions';

import { isMarkedFrozen } from '../links/link-properties.ts';
import { type Due, linkLists, nextDue, readDue, readFrozen, readLinkList, readSources } from '../links/link-rows.ts';

/** With more propagations than this in a namespace, any dependent can be pending. */
const propagationsMax = 1_000;

function hasFrozenMark(tables: ReadTables, namespace: string, name: string): boolean {
  const row = tables.get('environments', bytesOfBinaryString(environmentKey(namespace, name)));
  const live = row === undefined ? null : readLive(namespace, name, row);
  return live !== null && isMarkedFrozen(live.properties);
}

type Pass = Due & { readonly list: string };

/** The propagations whose lists start with `start`. Null if there are too many. */
function passesOf(tables: ReadTables, start: string): Pass[] | null {
  const first = readDue(tables, start);
  const passes = first === null ? [] : [{ ...first, list: start }];
  while (passes.length <= propagationsMax) {
    const previous = passes.at(-1)?.list ?? start;
    const due = nextDue(tables, previous);
    if (due === null || due.list <= previous || !due.list.startsWith(start)) return passes;
    passes.push(due);
  }
  return null;
}

function isAhead({ againRevision, after }: Due, name: string): boolean {
  return againRevision !== 0 || name > after;
}

/** The input of `deliveryVerdict`. Valid during one read. */
export function deliveryFactsOf(tables: ReadTables, federation = new FederationReader().read(tables)): DeliveryFacts {
  const known = new Map<string, Pass[] | null>();
  const anyPass = (start: string, matches: (pass: Pass) => boolean): boolean => {
    if (!known.has(start)) known.set(start, passesOf(tables, start));
    return known.get(start)?.some(matches) ?? true;
  };
  const hasNames = (list: string): boolean => readLinkList(tables, list, '', 1).length > 0;
  // A new home resolves all linked environments. Until then, they can lack changes of any revision.
  return {
    tables,
    federation,
    linkStateOf: (namespace, name, revision) => {
      const sources = readSources(tables, namespace, name);
      const isPending =
        sources.some((source) => {
          const due = readDue(tables, linkLists.dependents(namespace, source));
          return due !== null && due.sinceRevision <= revision && isAhead(due, name);
        }) ||
        (sources.length > 0 &&
          anyPass(
            linkLists.linked(namespace),
            (pass) => linkLists.linked(namespace, name).startsWith(pass.list) && isAhead(pass, name),
          ));
      if (isPending) return 'pending';
      const isCopy = federation !== null && placedAt(federation, namespace, name)?.holding.kind === 'copy';
      const isFrozen = isCopy ? hasFrozenMark(tables, namespace, name) : readFrozen(tables, namespace, name) !== null;
      return isFrozen ? 'frozen' : 'current';
    },
    hasPendingDependents: (namespace, prefix, revision) => {
      const linked = linkLists.linked(namespace, prefix);
      const allDependents = linkLists.dependents(namespace, '').slice(0, -1);
      return (
        anyPass(allDependents, ({ list, sinceRevision }) => sinceRevision <= revision && hasNames(list + prefix)) ||
        anyPass(linkLists.linked(namespace), ({ list }) =>
          list.startsWith(linked) ? hasNames(list) : linked.startsWith(list) && hasNames(linked),
        )
      );
    },
    frozenNames: (namespace, { prefix, regions }, limit) =>
      [linkLists.frozen, ...(regions === 'copies' ? [linkLists.frozenCopies] : [])]
        .flatMap((listOf) => readLinkList(tables, listOf(namespace, prefix), '', limit))
        .slice(0, limit),
  };
}
