import { getEnvironment } from '@env-cli/environments';
import { readChangesAfter, readProgress, type ReadTables, type Revision } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from './checks.ts';

/** A change of one environment, from the change log. */
interface Happened {
  readonly revision: number;
  readonly environment: string;
  /** The new value of the only variable. */
  readonly value: string;
}

export const namespace = 'default';

/**
 * The history of all environments, in the order of their revisions, from the first member that shows each change. All reads,
 * watches and acknowledgements are checked against it.
 *
 * Revisions order all writes. If all reads match this history, and the history matches real time, it is linearizable.
 */
export class History {
  /** In the order of revisions, then of the environments within a revision. */
  readonly changes: Happened[] = [];
  readonly #ofEnvironment = new Map<string, Happened[]>();
  readonly #revisions = new Map<string, number>();
  #newest = 0;

  /** The revision at which a value was written, or undefined. */
  revisionOf(value: string): number | undefined {
    return this.#revisions.get(value);
  }

  /** Adds the changes of a state that are not in the history yet. */
  see(tables: ReadTables, newest: number): void {
    while (this.#newest < newest) {
      const limit = { rowsMax: 1000, bytesMax: 1024 * 1024 };
      const { changes, upTo } = readChangesAfter(tables, this.#newest as Revision, newest as Revision, limit);
      for (const change of changes) {
        for (const { after: cursor } of change.variableChanges())
          if (cursor !== null) this.#add(change.revision, change.name, decodeUtf8(cursor.valueBytes));
      }
      this.#newest = upTo;
    }
  }

  /** Checks that each environment has its latest value at the revision of the state. */
  checkState(who: string, tables: ReadTables): void {
    const { revision } = readProgress(tables);
    for (const [environment, changes] of this.#ofEnvironment) {
      const wanted = changes.findLast((change) => change.revision <= revision)?.value ?? null;
      const found = valueOf(tables, environment);
      if (found !== wanted) {
        throw new Violation(
          'a read returns the latest write',
          `${who} returns ${found} for ${environment} at revision ${revision}, but the latest write is ${wanted}`,
        );
      }
    }
  }

  #add(revision: number, environment: string, value: string): void {
    const earlier = this.#revisions.get(value);
    if (earlier !== undefined && earlier !== revision)
      throw new Violation('a session applies each write once', `${value} at revisions ${earlier} and ${revision}`);
    this.#revisions.set(value, revision);
    const change = { revision, environment, value };
    this.changes.push(change);
    const known = this.#ofEnvironment.get(environment);
    if (known === undefined) this.#ofEnvironment.set(environment, [change]);
    else known.push(change);
  }
}

function valueOf(tables: ReadTables, name: string): string | null {
  const result = getEnvironment(tables, { namespace, name, revision: null });
  if (result.kind !== 'found') return null;
  const cursor = result.environment.variables();
  return cursor.next() ? decodeUtf8(cursor.valueBytes) : null;
}
