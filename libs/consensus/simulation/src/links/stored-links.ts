import { linkLists, readIntegrity, readLinkList } from '@env-cli/environments';
import { binaryString, type ReadTables } from '@env-cli/keyspace';
import { ByteReader } from '@env-cli/support';

import { Violation } from '../checks.ts';
import { allRows, namespace, requireEqual, viewOfLines } from './views.ts';

export const indexRule = 'the index has exactly the sources';

/** The rows of the table `links`. */
export interface StoredLinks {
  /** Sorted, for each environment with links. */
  readonly sources: ReadonlyMap<string, readonly string[]>;
  readonly frozen: ReadonlySet<string>;
  /** The environments of each list that has a propagation. */
  readonly due: ReadonlyMap<string, ReadonlySet<string>>;
}

/** Reads all rows, and checks that they agree with each other. */
export function readStoredLinks(tables: ReadTables): StoredLinks {
  const links = { sources: new Map<string, string[]>(), frozen: new Set<string>(), due: new Map<string, Set<string>>() };
  const others: string[] = [];
  for (const row of tables.range('links', allRows)) {
    const key = binaryString(row.key);
    const name = key.slice(key.lastIndexOf('\0') + 1);
    if (key === linkLists.linked(namespace, name)) {
      const reader = new ByteReader(row.value);
      const names = (): string[] => reader.list(() => reader.text());
      links.sources.set(name, [...new Set([...names(), ...names()])].toSorted());
    } else if (key === linkLists.frozen(namespace, name)) links.frozen.add(name);
    else if (key.startsWith('u')) links.due.set(key.slice(1), new Set(readLinkList(tables, key.slice(1), '', allRows.limit)));
    else others.push(key);
  }
  const reversed = [...links.sources].flatMap(([name, all]) =>
    all.map((source) => linkLists.dependents(namespace, source) + name),
  );
  requireEqual(indexRule, 'the list of dependents', viewOfLines(others), viewOfLines(reversed));
  if (links.frozen.size === 0 && hasFrozenAlarm(tables))
    throw new Violation('the alarm follows the frozen environments', 'none is left');
  return links;
}

export function hasFrozenAlarm(tables: ReadTables): boolean {
  return readIntegrity(tables).alarms.some(({ kind }) => kind === 'frozen');
}
