import { binaryString, bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { readRefusal } from '../results/refusal-codec.ts';
import type { LinkRefusal } from './link-failure.ts';

/**
 * The table `links` consists of lists of environments. A list is a prefix of keys, and each key ends with a zero byte and a name.
 * The key of a {@link Due} is `u` and its list.
 */
export const linkLists = {
  /** The direct and indirect dependents of a source. */
  dependents: (namespace: string, source: string): string => `d\0${namespace}\0${source}\0`,
  /** The environments with links whose names have a prefix. Each row has their sources, then those of a failed attempt. */
  linked: (namespace: string, prefix = ''): string => `s\0${namespace}\0${prefix}`,
  /** The frozen environments whose names have a prefix. Each row has the failure. */
  frozen: (namespace: string, prefix = ''): string => `f\0${namespace}\0${prefix}`,
  /** The copies with the frozen mark whose names have a prefix. Like the mark, it exists from feature level 5 on. */
  frozenCopies: (namespace: string, prefix = ''): string => `c\0${namespace}\0${prefix}`,
} as const;

/** The frozen environments of all namespaces. */
export const allFrozen = 'f\0';

/** The namespace of a list, and the source of a list of dependents. */
export function subjectOfList(list: string): { readonly namespace: string; readonly source: string | null } {
  const [kind, namespace = '', source = ''] = list.split('\0');
  return { namespace, source: kind === 'd' ? source : null };
}

/** The names of a list after the name `after`, which is empty for the first ones. */
export function readLinkList(tables: ReadTables, list: string, after: string, limit: number): string[] {
  const start = list.slice(0, list.lastIndexOf('\0') + 1);
  const from = bytesOfBinaryString(after === '' ? list : `${start}${after}\0`);
  return tables.range('links', { from, to: endOf(list), limit }).map(({ key }) => binaryString(key.subarray(start.length)));
}

/** The first namespaces that have a frozen environment. */
export function readFrozenNamespaces(tables: ReadTables, limit: number): string[] {
  const namespaces: string[] = [];
  for (let from = bytesOfBinaryString(allFrozen); namespaces.length < limit;) {
    const [row] = tables.range('links', { from, to: endOf(allFrozen), limit: 1 });
    if (row === undefined) break;
    const { namespace } = subjectOfList(binaryString(row.key));
    namespaces.push(namespace);
    from = endOf(linkLists.frozen(namespace));
  }
  return namespaces;
}

/** The sources whose values an environment has. */
export function readSources(tables: ReadTables, namespace: string, name: string): string[] {
  const bytes = tables.get('links', bytesOfBinaryString(linkLists.linked(namespace, name)));
  return bytes === undefined ? [] : new ByteReader(bytes).list((reader) => reader.text());
}

/** Null unless the environment is frozen. */
export function readFrozen(tables: ReadTables, namespace: string, name: string): LinkRefusal | null {
  const bytes = tables.get('links', bytesOfBinaryString(linkLists.frozen(namespace, name)));
  return bytes === undefined ? null : (readRefusal(new ByteReader(bytes)) as LinkRefusal);
}

/** A propagation: a list whose environments the leader has not all resolved yet. */
export interface Due {
  /** The last resolved name of the present pass. */
  readonly after: string;
  /** The oldest change that has not reached all environments. */
  readonly sinceRevision: number;
  /** The first change during the present pass, which therefore runs once more. 0 if there is none. */
  readonly againRevision: number;
  /** The newest change, to which the history of the dependents refers. */
  readonly revision: number;
  readonly principal: string;
  readonly reason: Uint8Array;
}

export function dueKey(list: string): string {
  return `u${list}`;
}

export function encodeDue({ after, sinceRevision, againRevision, revision, principal, reason }: Due): Uint8Array {
  return new ByteWriter()
    .text(after)
    .varint(sinceRevision)
    .varint(againRevision)
    .varint(revision)
    .text(principal)
    .bytes(reason)
    .take();
}

export function decodeDue(bytes: Uint8Array): Due {
  const reader = new ByteReader(bytes);
  return {
    after: reader.text(),
    sinceRevision: reader.varint(),
    againRevision: reader.varint(),
    revision: reader.varint(),
    principal: reader.text(),
    reason: reader.bytes(),
  };
}

export function readDue(tables: ReadTables, list: string): Due | null {
  const bytes = tables.get('links', bytesOfBinaryString(dueKey(list)));
  return bytes === undefined ? null : decodeDue(bytes);
}

/** The propagation that follows the one of the list `previous`, in a circle. Null if there is none. */
export function nextDue(tables: ReadTables, previous = ''): (Due & { readonly list: string }) | null {
  const [row] = tables.range('links', { from: bytesOfBinaryString(`${dueKey(previous)}\0`), to: endOf(dueKey('')), limit: 1 });
  if (row !== undefined) return { ...decodeDue(row.value), list: binaryString(row.key.subarray(1)) };
  return previous === '' ? null : nextDue(tables);
}

function endOf(prefix: string): Uint8Array {
  return bytesOfBinaryString(`${prefix}\u00ff`);
}
