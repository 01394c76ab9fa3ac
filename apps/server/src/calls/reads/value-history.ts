import { getEnvironment, history, isInherited } from '@env-cli/environments';
import type { ChangeReader, EnvironmentReader, Revision, Variable, VariableContent } from '@env-cli/keyspace';
import { storedOrigin } from '@env-cli/regions';
import { equalBytes } from '@env-cli/support';

import { storedTextOf } from '../secrets/secrets.ts';
import type { PageWork } from './page-work.ts';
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

/** Traces values to the writes that set them. Valid during one read. */
export class ValueHistory {
  readonly #snapshot: Snapshot;
  readonly #namespace: string;
  readonly #work: PageWork;
  readonly #environments = new Map<string, EnvironmentReader | null>();
  readonly #starts = new Map<string, ValueStart>();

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

  #search(stored: StoredVariable, limit: PageWork): ValueStart {
    for (let present = stored; ;) {
      const { steps } = this.#work;
      const change = this.changeOf(present);
      if (change === null || limit.isUsedUp) return { ...present, change, isFirst: false };
      this.#work.addRow({ lengthBytes: 0, variableCount: change.variableChangeCount });
      const { environment, variable } = present;
      const before = variableBefore(change, variable.name);
      const isKept = before !== null && before.changedRevision < variable.changedRevision && this.#isSame(present, before);
      if (isKept) present = this.originalOf({ environment, variable: before }, before) ?? { environment, variable: before };
      limit.steps += this.#work.steps - steps;
      if (!isKept) return { ...present, change, isFirst: (variable.details?.origin || environment) === environment };
    }
  }

  #isSame({ environment, variable }: StoredVariable, before: Variable): boolean {
    const [template, earlier] = [variable.details?.template, before.details?.template];
    if (template && variable.details!.origin !== before.details?.origin) return false;
    if (JSON.stringify(template?.references) !== JSON.stringify(earlier?.references)) return false;
    if (variable.hash !== null && before.hash !== null) return equalBytes(variable.hash, before.hash);
    this.#work.addRow({ lengthBytes: before.value.bytes.length, variableCount: 0 });
    const [{ secrets }, place] = [this.#snapshot, { namespace: this.#namespace, environment }];
    return equalBytes(storedTextOf(secrets, place, variable), storedTextOf(secrets, place, before));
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
