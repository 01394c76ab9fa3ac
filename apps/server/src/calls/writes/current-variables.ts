import { getEnvironment } from '@env-cli/environments';
import { type ReadTables, type VariableCursor, VariableFinder } from '@env-cli/keyspace';
import type { WriteRequest } from '@env-cli/wire';

import { isEnvironmentName, namespaceOf } from '../requests/requested-names.ts';
import type { KnownVariables } from './undeclared-inputs.ts';

/** The variables of one state. Each environment is read only once. */
export class CurrentVariables implements KnownVariables {
  readonly #tables: ReadTables;
  readonly #namespace: string;
  readonly #read = new Map<string, VariableFinder | null>();

  constructor(tables: ReadTables, request: WriteRequest) {
    this.#tables = tables;
    this.#namespace = namespaceOf(request);
  }

  of(environment: string, variable: string): VariableCursor | null {
    return this.#environment(environment)?.find(variable) ?? null;
  }

  #environment(environment: string): VariableFinder | null {
    const known = this.#read.get(environment);
    if (known !== undefined) return known;
    // An invalid name is rejected later, with its position in the request.
    if (!isEnvironmentName(environment)) return null;
    const result = getEnvironment(this.#tables, { namespace: this.#namespace, name: environment, revision: null });
    const found = result.kind === 'found' ? new VariableFinder(result.environment) : null;
    this.#read.set(environment, found);
    return found;
  }
}
