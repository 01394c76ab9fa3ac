import { type EnvironmentReader, partsOf, type VariableContent, type VariableCursor } from '@env-cli/keyspace';

import { type LinkGrant, linkGrantsOf, parentsOf } from './link-properties.ts';

/** What was written to an environment. */
export interface Definition {
  readonly name: string;
  readonly parents: readonly string[];
  readonly grants: readonly LinkGrant[];
  /** The own variables, each with this environment as its origin. The parts of templates can be outdated. */
  readonly variables: ReadonlyMap<string, VariableContent>;
  /** The names of the other variables in its row. */
  readonly inherited: readonly string[];
  /** The number of parts in the own templates. */
  readonly partCount: number;
}

export function isInherited({ origin }: Pick<VariableCursor, 'origin'>, environment: string): boolean {
  return origin !== '' && origin !== environment;
}

export function definitionOf(environment: EnvironmentReader): Definition {
  const { name, properties } = environment;
  const variables = new Map<string, VariableContent>();
  const inherited: string[] = [];
  let partCount = 0;
  for (const cursor = environment.variables(); cursor.next();) {
    if (isInherited(cursor, name)) inherited.push(cursor.name);
    else {
      const variable = cursor.variable();
      const { expireMs = 0, template = null } = variable.details ?? {};
      if (template !== null) partCount += partsOf(variable).length - 1;
      variables.set(variable.name, { ...variable, details: { expireMs, origin: name, template } });
    }
  }
  return { name, parents: parentsOf(properties), grants: linkGrantsOf(properties), variables, inherited, partCount };
}
