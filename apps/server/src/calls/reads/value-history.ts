import { getEnvironment, history, isInherited } from '@env-cli/environments';
import {
  type ChangeReader,
  type EnvironmentReader,
  readChangesAfter,
  type Revision,
  type Variable,
  type VariableContent,
} from '@env-cli/keyspace';
import { storedOrigin } from '@env-cli/regions';
import { equalBytes } from '@env-cli/support';

import { storedTextOf } from '../secrets/secrets.ts';
import { type PageWork, stepsMax } from './page-work.ts';
import type { Snapshot } from './snapshot.ts';

/** A variable in the row of an environment. */
export interface StoredVariable {
  readonly environment: string;
  readonly variable: Variable;
}

/** The oldest known state of a variable with its present value. */
export interface ValueStart extends StoredVariable {
  /** The change that led to this state. Null if it is compacted. */
  readonly change: ChangeReader | null;
  /** False if the value can be older. */
  readonly isFirst: boolean;
}

const skippedVariablesPerStep = 16;
/** The search for a change reads O(log n) rows. */
const stepsPerSearch = 40;
/** How far the search for a value that has returned goes back: states of its variable, and changes during which the variable was absent. */
const earlierStatesMax = 32;
const absence = { rowsMax: 64, bytesMax: 256 * 1024 } as const;

/** Traces values to the writes that set them. Valid during one read. */
export class ValueHistory {
  readonly #snapshot: Snapshot;
  readonly #namespace: string;
  readonly #work: PageWork;
  readonly #environments = new Map<string, EnvironmentReader | null>();
  readonly #starts = new Map<string, ValueStart>();
  readonly #deletions = new Map<Revision, readonly ChangeReader[]>();

  constructor(snapshot: Snapshot, namespace: string, work: PageWork) {
    this.#snapshot = snapshot;
    this.#namespace = namespace;
    this.#work = work;
  }

  /** Null if the environment did not exist, or if the revision is compacted. */
  environmentAt(name: string, revision: Revision): EnvironmentReader | null {
    const key = `${name} ${revision}`;
    if (!this.#environments.has(key)) {
      const found = getEnvironment(this.#snapshot.tables, { namespace: this.#namespace, name, revision });
      if (found.kind === 'found') this.#work.addRow(found.environment);
      this.#environments.set(key, found.kind === 'found' ? found.environment : null);
    }
    return this.#environments.get(key)!;
  }

  /**
   * A part of a variable as its origin had it when it was copied. The origin of a frozen or pending dependent has changed since.
   * Null if that state is not known. It compares revisions and no values, so it shows nothing about a secret.
   */
  originalOf({ environment, variable }: StoredVariable, part: VariableContent): StoredVariable | null {
    const origin = part.details?.origin || environment;
    if (part === variable && origin === environment) return { environment, variable };
    const { revision, floor } = this.#snapshot.progress;
    for (const at of [revision, variable.changedRevision < floor ? floor : variable.changedRevision]) {
      const row = this.environmentAt(origin, at);
      this.#work.steps += (row?.variableCount ?? 0) / skippedVariablesPerStep;
      const cursor = row?.cursorAt(part.name);
      if (cursor && cursor.changedRevision <= variable.changedRevision && !isInherited(cursor, origin))
        return { environment: origin, variable: cursor.variable() };
    }
    return null;
  }

  /** The last change of a variable. Null if it is compacted. */
  changeOf({ environment, variable }: StoredVariable): ChangeReader | null {
    const request = { namespace: this.#namespace, name: environment, upTo: variable.changedRevision, rowsMax: 1, bytesMax: 0 };
    const page = history(this.#snapshot.tables, request);
    this.#work.steps += stepsPerSearch;
    return (page.kind === 'page' && page.changes[0]) || null;
  }

  /** Goes back over the changes that kept the value, or the text of a template, until `limit` is used up. */
  startOf(stored: StoredVariable, limit: PageWork): ValueStart {
    const key = `${stored.environment} ${stored.variable.name} ${stored.variable.changedRevision}`;
    if (!this.#starts.has(key)) this.#starts.set(key, this.#search(stored, limit));
    return this.#starts.get(key)!;
  }

  /** Like {@link startOf}, but also goes back over a rollback, a revert, an undelete, a rename and a move. */
  firstStartOf(stored: StoredVariable, limit: PageWork): ValueStart {
    for (let start = this.startOf(stored, limit); ;) {
      if (!start.isFirst || start.change === null || start.variable.details?.template) return start;
      const { steps } = this.#work;
      let found: StoredVariable | null = null;
      for (const earlier of this.#earlierStatesOf(start, start.change)) {
        const { details, changedRevision } = earlier.variable;
        if (!details?.origin && changedRevision < start.variable.changedRevision && this.#isSame(start, earlier)) found = earlier;
        if (found !== null || limit.steps + this.#work.steps - steps >= stepsMax) break;
      }
      limit.steps += this.#work.steps - steps;
      if (found === null) return start;
      start = this.startOf(found, limit);
    }
  }

  /** The variables from which a change can have taken a value: the one that its revision has removed, and the earlier states of its own. */
  *#earlierStatesOf({ environment, variable: { name } }: StoredVariable, first: ChangeReader): Iterable<StoredVariable> {
    const { tables } = this.#snapshot;
    const removed: StoredVariable[] = [];
    for (const { before, after } of first.variableChanges())
      if (before !== null && after === null && !isInherited(before, environment))
        removed.push({ environment, variable: before.variable() });
    for (const deletion of first.kind === 'created' ? this.#deletionsAt(first.revision) : []) {
      const variable = variableBefore(deletion, name);
      if (variable !== null) removed.push({ environment: deletion.name, variable });
    }
    // A rename or a move has one source. With more, a writer without `reveal` could test many guesses by one rollback that removes them.
    if (removed.length === 1) yield* removed;
    let change: ChangeReader | null = first;
    for (let states = 0; change !== null && states < earlierStatesMax; states++) {
      let variable = variableBefore(change, name);
      if (variable === null && change.previous.revision > 0) {
        const page = history(tables, {
          namespace: this.#namespace,
          name: environment,
          upTo: change.previous.revision,
          ...absence,
        });
        this.#work.steps += stepsPerSearch;
        for (const each of page.kind === 'page' ? page.changes : []) {
          this.#work.addRow({ lengthBytes: 0, variableCount: each.variableChangeCount });
          variable = variableBefore(each, name);
          if (variable !== null) break;
        }
      }
      if (variable === null) return;
      yield { environment, variable };
      change = this.changeOf({ environment, variable });
      this.#work.addRow({ lengthBytes: 0, variableCount: change?.variableChangeCount ?? 0 });
    }
  }

  #deletionsAt(revision: Revision): readonly ChangeReader[] {
    if (!this.#deletions.has(revision)) {
      // A batch never splits a revision.
      const { changes } = readChangesAfter(this.#snapshot.tables, (revision - 1) as Revision, revision, {
        rowsMax: 1,
        bytesMax: 1,
      });
      this.#work.steps += stepsPerSearch + changes.length;
      this.#deletions.set(
        revision,
        changes.filter(({ kind, namespace }) => kind === 'deleted' && namespace === this.#namespace),
      );
    }
    return this.#deletions.get(revision)!;
  }

  #search(stored: StoredVariable, limit: PageWork): ValueStart {
    for (let present = stored; ;) {
      const { steps } = this.#work;
      const change = this.changeOf(present);
      if (change === null || limit.isUsedUp) return { ...present, change, isFirst: false };
      this.#work.addRow({ lengthBytes: 0, variableCount: change.variableChangeCount });
      const { environment, variable } = present;
      const before = variableBefore(change, variable.name);
      const isKept =
        before !== null &&
        before.changedRevision < variable.changedRevision &&
        this.#isSame(present, { environment, variable: before });
      if (isKept) present = this.originalOf({ environment, variable: before }, before) ?? { environment, variable: before };
      limit.steps += this.#work.steps - steps;
      if (!isKept) return { ...present, change, isFirst: (variable.details?.origin || environment) === environment };
    }
  }

  #isSame({ environment, variable }: StoredVariable, { environment: holder, variable: before }: StoredVariable): boolean {
    const [template, earlier] = [variable.details?.template, before.details?.template];
    if (template && variable.details!.origin !== before.details?.origin) return false;
    if (JSON.stringify(template?.references) !== JSON.stringify(earlier?.references)) return false;
    // A secret from before the master key has the hash of another key.
    if (variable.hash !== null && before.hash !== null && variable.value.kind === before.value.kind)
      return equalBytes(variable.hash, before.hash);
    this.#work.addRow({ lengthBytes: before.value.bytes.length, variableCount: 0 });
    const [{ secrets }, place] = [this.#snapshot, { namespace: this.#namespace, environment }];
    return equalBytes(storedTextOf(secrets, place, variable), storedTextOf(secrets, { ...place, environment: holder }, before));
  }
}

/** The time of a change in the region that wrote it. */
export function timeMsOf({ propertiesAfter, head }: ChangeReader): number {
  return storedOrigin(propertiesAfter)?.timeMs ?? head.modifyTimeMs;
}

function variableBefore(change: ChangeReader, variable: string): Variable | null {
  for (const { name, before } of change.variableChanges()) if (name === variable) return before?.variable() ?? null;
  return null;
}
