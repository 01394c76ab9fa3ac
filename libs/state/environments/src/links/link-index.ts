import type { StateTransaction, WriteStamp } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, encodeUtf8, equalBytes } from '@env-cli/support';

import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import { encodeIntegrity } from '../integrity/integrity-row.ts';
import { readIntegrity } from '../integrity/integrity.ts';
import { writeRefusal } from '../results/refusal-codec.ts';
import type { LinkRefusal } from './link-failure.ts';
import { allFrozen, decodeDue, type Due, dueKey, encodeDue, linkLists, readFrozenNamespaces, readLinkList } from './link-rows.ts';

/** A new row of `links`. Null removes the row. */
export type LinkEdit = readonly [key: string, value: Uint8Array | null];

const present = Uint8Array.of(1);
const writer = new ByteWriter();

/** In further namespaces, a frozen environment gets its mark with the next change of a source. */
const markedNamespacesMax = 1_000;

/** Lets the leader mark the environments that were frozen below feature level 5. */
export function scheduleFrozenMarks(transaction: StateTransaction): void {
  transaction.links.flush();
  for (const namespace of readFrozenNamespaces(transaction.tables, markedNamespacesMax))
    new LinkIndex(transaction, namespace).schedule(linkLists.frozen(namespace), 'upgrade', encodeUtf8('feature level 5'));
}

/** The rows of `links` of one namespace during a transaction. */
export class LinkIndex {
  readonly #transaction: StateTransaction;
  readonly #namespace: string;

  constructor(transaction: StateTransaction, namespace: string) {
    this.#transaction = transaction;
    this.#namespace = namespace;
  }

  names(list: string, after: string, limit: number): string[] {
    this.#transaction.links.flush();
    return readLinkList(this.#transaction.tables, list, after, limit);
  }

  isFrozen(name: string): boolean {
    return this.#transaction.links.get(linkLists.frozen(this.#namespace, name)) !== undefined;
  }

  /**
   * The rows that change after an attempt to resolve an environment. `read` is null if it has no links. A frozen environment also keeps
   * its earlier sources, because it still has their values.
   */
  editsOf(
    name: string,
    read: ReadonlySet<string> | null,
    failure: LinkRefusal | null,
    { isFrozenCopy = false } = {},
  ): LinkEdit[] {
    const { links } = this.#transaction;
    const key = linkLists.linked(this.#namespace, name);
    const stored = links.get(key);
    const reader = stored === undefined ? null : new ByteReader(stored);
    const before = reader === null ? [] : [readStrings(reader), readStrings(reader)];
    const sources = [...(read ?? [])].toSorted();
    const after = failure === null ? [sources, []] : [before[0] ?? [], sources];
    const edits: LinkEdit[] = [];
    const editIfDifferent = (of: string, value: Uint8Array | null): void => {
      const old = links.get(of) ?? null;
      if (old === null || value === null ? old !== value : !equalBytes(old, value)) edits.push([of, value]);
    };
    if (read !== null) for (const names of after) writeStrings(writer, names);
    editIfDifferent(key, read && writer.take());
    if (edits.length > 0) {
      const [old, now] = [new Set(before.flat()), new Set(after.flat())];
      for (const source of [...old, ...now])
        if (old.has(source) !== now.has(source))
          edits.push([linkLists.dependents(this.#namespace, source) + name, now.has(source) ? present : null]);
    }
    if (failure !== null) writeRefusal(writer, failure);
    editIfDifferent(linkLists.frozen(this.#namespace, name), failure && writer.take());
    editIfDifferent(linkLists.frozenCopies(this.#namespace, name), isFrozenCopy ? present : null);
    return edits;
  }

  store(edits: readonly LinkEdit[]): void {
    const { links } = this.#transaction;
    for (const [key, value] of edits) {
      if (value === null) links.remove(key);
      else links.put(key, value);
    }
    const unfreezes = edits.some(([key, value]) => value === null && key.startsWith(allFrozen));
    if (unfreezes && this.names(allFrozen, '', 1).length === 0) this.setAlarm(false);
  }

  /** Raises or clears the alarm `frozen`. */
  setAlarm(isRaised: boolean): void {
    const { tables, progress } = this.#transaction;
    const integrity = readIntegrity(tables);
    const others = integrity.alarms.filter(({ kind }) => kind !== 'frozen');
    const wasRaised = others.length < integrity.alarms.length;
    if (isRaised === wasRaised) return;
    const alarm = { kind: 'frozen', member: 0, index: progress.appliedIndex + 1, raisedAtMs: progress.peopleTimeMs } as const;
    this.#transaction.putMeta('integrity', encodeIntegrity({ ...integrity, alarms: isRaised ? [...others, alarm] : others }));
  }

  due(list: string): Due | null {
    const bytes = this.#transaction.links.get(dueKey(list));
    return bytes === undefined ? null : decodeDue(bytes);
  }

  /**
   * Lets the leader resolve the names of a list after `after`. A running pass continues, and then runs once more. If it started again at
   * once, it would never end while the source changes often.
   */
  dueEdit(list: string, after: string, { revision, principal, reason }: Omit<WriteStamp, 'timeMs'>): LinkEdit {
    const running = this.due(list);
    const pass =
      running === null
        ? { after, sinceRevision: revision, againRevision: 0 }
        : { ...running, againRevision: running.againRevision || revision };
    return [dueKey(list), encodeDue({ ...pass, revision, principal, reason })];
  }

  /** Lets the leader resolve all environments of a list again. */
  schedule(list: string, principal: string, reason: Uint8Array): void {
    const { revision } = this.#transaction.progress;
    if (this.names(list, '', 1).length > 0) this.store([this.dueEdit(list, '', { revision, principal, reason })]);
  }
}
