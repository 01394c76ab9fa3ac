import { type EnvironmentReader, partsOf, type Template, type VariableContent, type VariableCursor } from '@env-cli/keyspace';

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

/**
 * A definition that needs no source: the written variables, and what the row `frozen` has from its sources. A template has parts only if
 * its references are unchanged. A restore must not bring back those of an earlier revision.
 */
export function frozenDefinitionOf(written: Definition, frozen: EnvironmentReader): Definition {
  const variables = new Map<string, VariableContent>();
  const templates = new Map<string, Template>();
  for (const cursor = frozen.variables(); cursor.next();) {
    if (isInherited(cursor, frozen.name)) variables.set(cursor.name, cursor.variable());
    if (cursor.isTemplate) templates.set(cursor.name, cursor.details!.template!);
  }
  for (const [name, variable] of written.variables) {
    const [details, earlier] = [variable.details!, templates.get(name)];
    const template = details.template && {
      ...details.template,
      parts: earlier !== undefined && targetsOf(earlier) === targetsOf(details.template) ? earlier.parts : [],
    };
    variables.set(name, { ...variable, details: { ...details, template } });
  }
  return { ...written, parents: [], variables };
}

function targetsOf({ references }: Template): string {
  return references.map(({ environment, variable }) => `${environment}:${variable}`).join();
}
