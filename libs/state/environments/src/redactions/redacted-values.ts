import type { Place } from '@env-cli/access';
import {
  type EnvironmentReader,
  partsOf,
  type ReadTables,
  type Revision,
  type VariableContent,
  type VariableCursor,
  VariableFinder,
} from '@env-cli/keyspace';

import { getEnvironment } from '../reads/get-environment.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { readRedactions, type Redaction } from './redaction.ts';

/** Returns the redaction that hides a variable of an earlier state, or null. `isDefinition` ignores the parts of a template. */
export type RedactionOf = (variable: VariableCursor, options?: { readonly isDefinition: boolean }) => Redaction | null;

type StateAt = (place: Place, revision: Revision) => EnvironmentReader | null;

/** The parts of a variable in the environment `owner`, each with the environment that defines it. */
export function partsWithOrigins(variable: VariableContent, owner: string): (readonly [origin: string, part: VariableContent])[] {
  return partsOf(variable).map((part) => [part.details?.origin || owner, part]);
}

/** The error for a read or a restore. It names the reader's own variable, because the origin can be hidden from the reader. */
export function refusalOfRedacted({ name }: Pick<Place, 'name'>, variable: string, { revision }: Redaction): Refusal {
  return { code: 'redacted', environment: name, variable, oldest: revision };
}

/** Tells which values of earlier revisions no caller gets. Valid during one read. */
export class RedactedValues {
  readonly #byName: ReadonlyMap<string, Redaction>;
  readonly #revisionMax: number;
  readonly #stateAt: StateAt;
  readonly #states = new Map<string, VariableFinder | null>();

  /** Apply passes `stateAt`, because its newest rows are not in the tables yet. */
  constructor(tables: ReadTables, stateAt: StateAt = (place, revision) => storedState(tables, place, revision)) {
    const all = readRedactions(tables);
    this.#byName = new Map(all.map((each) => [`${each.namespace} ${each.environment} ${each.variable}`, each]));
    this.#revisionMax = Math.max(0, ...all.map(({ revision }) => revision));
    this.#stateAt = stateAt;
  }

  /** For the variables of an environment at a revision. Null if no redaction concerns that revision. */
  at({ namespace, name }: Place, revision: number): RedactionOf | null {
    if (revision >= this.#revisionMax) return null;
    return (cursor, options) => {
      for (const [origin, part] of partsWithOrigins(cursor.variable(), name).slice(0, options?.isDefinition ? 1 : undefined)) {
        const redaction = this.#byName.get(`${namespace} ${origin} ${part.name}`);
        if (redaction === undefined || revision >= redaction.revision) continue;
        // Revisions are compared, and not values, so that the result cannot confirm a guess.
        const kept = this.#variablesAt({ namespace, name }, redaction.revision)?.find(cursor.name);
        if (kept?.changedRevision !== cursor.changedRevision) return redaction;
      }
      return null;
    };
  }

  #variablesAt(place: Place, revision: Revision): VariableFinder | null {
    const key = `${place.namespace} ${place.name} ${revision}`;
    if (!this.#states.has(key)) {
      const state = this.#stateAt(place, revision);
      this.#states.set(key, state && new VariableFinder(state));
    }
    return this.#states.get(key)!;
  }
}

function storedState(tables: ReadTables, place: Place, revision: Revision): EnvironmentReader | null {
  const found = getEnvironment(tables, { ...place, revision });
  return found.kind === 'found' ? found.environment : null;
}
