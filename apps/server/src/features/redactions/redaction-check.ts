import { setImmediate } from 'node:timers/promises';

import {
  getEnvironment,
  history,
  isInherited,
  linkLists,
  partsWithOrigins,
  readLinkList,
  readNumber,
  type Redaction,
  requestKeys,
  revertsIn,
} from '@env-cli/environments';
import type { EnvironmentReader, ReadTables, Revision, VariableContent } from '@env-cli/keyspace';
import { conflictsIn, type Federation, isSharedSoon, placedAt } from '@env-cli/regions';
import { equalBytes } from '@env-cli/support';

import { type RedactionObstacle, Refused } from '../../calls/errors/refusal.ts';
import { pageScan, PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { RequestedValues } from './requested-values.ts';

type Subject = Omit<Redaction, 'revision'>;
type Read = <T>(step: (snapshot: Snapshot) => T) => Promise<T>;

/** Refuses a redaction that would hide nothing, or after which an earlier value would still be readable. It checks one revision. */
export class RedactionCheck {
  readonly revision: Revision;
  readonly #subject: Subject;
  /** Null if the environment does not define the variable. */
  readonly #present: VariableContent | null;
  readonly #origin: string;

  constructor({ tables, progress }: Snapshot, federation: Federation | null, subject: Subject) {
    const { namespace, environment, variable } = subject;
    this.revision = progress.revision;
    this.#subject = subject;
    const cursor = this.#stateOf(tables, environment)?.cursorAt(variable) ?? null;
    this.#origin = cursor !== null && isInherited(cursor, environment) ? cursor.origin : '';
    this.#present = cursor === null || this.#origin !== '' ? null : cursor.variable();
    if (federation !== null && isSharedSoon(federation, namespace, environment)) throw this.#blocked('shared', environment);
    const prefix = (federation && placedAt(federation, namespace, environment))?.placement.prefix ?? environment;
    const [conflict] = conflictsIn(tables, { namespace, prefix });
    if (conflict !== undefined) throw this.#blocked('conflict', conflict.name);
    const [temporary] = revertsIn(tables, { namespace, scope: environment });
    if (temporary?.reverts.some((each) => each.variable === variable)) throw this.#blocked('temporary', environment);
  }

  /** Searches the history, the dependents and the open requests. */
  async run(read: Read): Promise<void> {
    await inSteps(read, this.revision, ({ tables }, upTo) => this.#searchHistory(tables, upTo));
    await inSteps(read, '', ({ tables }, after) => this.#searchDependents(tables, after));
    if ((await read(({ tables }) => readNumber(tables, requestKeys.openCount))) === 0) return;
    const requested = new RequestedValues({ ...this.#subject, revision: this.revision }, this.#present);
    await inSteps(read, this.revision, (snapshot, upTo) => requested.readHistory(snapshot, upTo));
    await inSteps(read, '', (snapshot, from) => requested.searchRequests(snapshot, from));
  }

  /** Returns the revision at which the search continues, or null if it has found an earlier value. */
  #searchHistory(tables: ReadTables, upTo: Revision): Revision | null {
    const { namespace, environment, variable } = this.#subject;
    const page = history(tables, { namespace, name: environment, upTo, rowsMax: pageScan.rowsMax, bytesMax: pageScan.bytesMax });
    if (page.kind === 'refused') throw new Refused(page.refusal);
    for (const change of page.changes)
      for (const { name, before } of change.variableChanges())
        if (name === variable && before !== null && !isInherited(before, environment)) return null;
    if (page.next !== null) return page.next;
    throw new Refused({ code: 'nothing-to-redact', environment, variable, exists: this.#present !== null, origin: this.#origin });
  }

  /** Returns the last dependent that it has checked, or null after all. It compares values, because a copy knows no pending dependents. */
  #searchDependents(tables: ReadTables, after: string): string | null {
    const { namespace, environment, variable } = this.#subject;
    const work = new PageWork();
    const names = readLinkList(tables, linkLists.dependents(namespace, environment), after, pageScan.rowsMax);
    for (const name of names) {
      const dependent = this.#stateOf(tables, name);
      if (dependent === null) continue;
      for (const cursor = dependent.variables(); cursor.next();)
        for (const [origin, part] of cursor.origin === '' ? [] : partsWithOrigins(cursor.variable(), name))
          if (origin === environment && part.name === variable && !this.#isPresent(part)) throw this.#blocked('dependent', name);
      work.addRow(dependent);
      if (work.isUsedUp) return name;
    }
    return names.length < pageScan.rowsMax ? null : names.at(-1)!;
  }

  #isPresent({ hash, value }: VariableContent): boolean {
    return this.#present !== null && equalBytes(hash ?? value.bytes, this.#present.hash ?? this.#present.value.bytes);
  }

  #stateOf(tables: ReadTables, name: string): EnvironmentReader | null {
    const found = getEnvironment(tables, { namespace: this.#subject.namespace, name, revision: this.revision });
    if (found.kind === 'refused') throw new Refused(found.refusal);
    return found.kind === 'found' ? found.environment : null;
  }

  #blocked(obstacle: RedactionObstacle, environment: string): Refused {
    return new Refused({ code: 'redaction-blocked', obstacle, environment, variable: this.#subject.variable });
  }
}

/** Repeats a short read until it returns null. Other calls run in between. */
async function inSteps<Position>(
  read: Read,
  first: Position,
  step: (snapshot: Snapshot, from: Position) => Position | null,
): Promise<void> {
  for (let next: Position | null = first; next !== null; await setImmediate()) {
    const from: Position = next;
    next = await read((snapshot) => step(snapshot, from));
  }
}
