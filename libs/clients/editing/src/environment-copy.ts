import {
  type DefinedEnvironment,
  type DefinedVariable,
  ownVariablesOf,
  type PlannedOperation,
  publicChoiceOf,
  type Update,
} from './definition.ts';
import { copiedLabels } from './owner-labels.ts';

/** The environment with resolved values in place of its parents and templates. */
export function flattened({ links: _links, ...environment }: DefinedEnvironment): DefinedEnvironment {
  return {
    ...environment,
    variables: environment.variables.map(({ origin: _origin, template: _template, ...variable }) => variable),
  };
}

/** The updates that copy the own variables, which must be revealed. The names in `secretsBefore`, the secrets of the target, stay secrets. */
export function copiedVariables(
  source: DefinedEnvironment,
  secretsBefore: ReadonlySet<string> = new Set(),
): Record<string, Update> {
  const updateOf = (variable: DefinedVariable): Update => {
    const { name, value, type, comment, template, expireTime } = variable;
    if (value === null) throw new Error(`The value of ${name} in ${source.name} is not available. Nothing was written.`);
    // A template with a secret part needs no mark of its own.
    const secret = (template ?? variable).secret || (secretsBefore.has(name) && !variable.secret);
    const mark = secret || secretsBefore.has(name) ? { secret } : publicChoiceOf(variable);
    const properties = { comment, ...mark, ...(expireTime && { expireTime }) };
    return template === undefined ? { value, ...properties, ...(type && { type }) } : { template: template.text!, ...properties };
  };
  return Object.fromEntries(ownVariablesOf(source).map((variable) => [variable.name, updateOf(variable)]));
}

/** Creates `target` with the own variables, labels, description and parents of the source. Link grants are not copied. */
export function planClone(source: DefinedEnvironment, target: string): PlannedOperation[] {
  const { description, links: { parents = [] } = {} } = source;
  return [
    { kind: 'create', environment: target, variables: copiedVariables(source), labels: copiedLabels(source, null), description },
    ...(parents.length === 0 ? [] : [{ kind: 'set-parents', environment: target, parents } as const]),
  ];
}

interface DeletedVariable {
  readonly name: string;
  readonly origin?: string | undefined;
  readonly redacted?: boolean;
  readonly template?: unknown;
}

/**
 * The cluster restores no state with an own redacted variable, so an undelete then clones the other variables. Null if a restore works.
 */
export function partialUndelete(
  variables: readonly DeletedVariable[],
): { readonly kept: string[]; readonly omitted: string[] } | null {
  const own = variables.filter(({ origin }) => origin === undefined);
  // A template can be hidden only because of a part, which a restore resolves again.
  if (!own.some(({ redacted, template }) => redacted && template === undefined)) return null;
  const namesOf = (isRedacted: boolean): string[] =>
    own.filter(({ redacted = false }) => redacted === isRedacted).map(({ name }) => name);
  return { kept: namesOf(false), omitted: namesOf(true) };
}
