import type { EnvironmentReader } from '@env-cli/keyspace';

import type { WriteBody } from '../commands/command.ts';
import type { Condition, Operation } from '../commands/operation.ts';
import type { RequestTarget } from './change-request.ts';
import { requestLimits } from './request-limits.ts';

export type Read = (environment: string) => EnvironmentReader | null;

export function namesOf({ operations, conditions }: WriteBody): string[] {
  return [...new Set([...operations, ...conditions].map(({ environment }) => environment))];
}

/**
 * Conditions on everything that a write replaces, so that an approval refers to one change. Requests for different variables of an
 * environment do not conflict. Below feature level 6 (`isTracked`), a template pins its whole environment.
 */
export function pinsOf(write: WriteBody, read: Read, isTracked: boolean): Condition[] {
  const pinnedBy = (operation: Operation): string[] => [...variablesOf(operation), ...(isTracked ? partsOf(operation) : [])];
  const changesOnlyItsVariables = (operation: Operation): boolean =>
    operation.kind === 'unset' ||
    (operation.kind === 'set' && (isTracked || operation.variables.every(({ references }) => !references)));
  const hasFewVariables = write.operations.flatMap(pinnedBy).length <= requestLimits.pinnedVariablesMax;
  const pins = [...new Set(write.operations.map(({ environment }) => environment))].flatMap((environment): Condition[] => {
    const [operations, live] = [operationsOn(write, environment), read(environment)];
    if (live === null || !hasFewVariables || !operations.every(changesOnlyItsVariables))
      return [pinOfEnvironment(environment, live)];
    const ofVariables = [...new Set(operations.flatMap(pinnedBy))].map((name) => pinOfVariable(environment, live, name));
    return [{ kind: 'environment-exists', environment }, ...ofVariables];
  });
  // A condition with a plain value stays in the row of the write.
  return [...pins, ...write.conditions.filter(({ kind }) => kind !== 'variable-equals')];
}

/** Stands for the conditions that {@link pinsOf} omits. */
export function comparedPinsOf({ conditions }: WriteBody, read: Read): Condition[] {
  return conditions.flatMap((each) =>
    each.kind === 'variable-equals' ? pinOfVariable(each.environment, read(each.environment), each.variable) : [],
  );
}

export function pinOfEnvironment(environment: string, live: EnvironmentReader | null): Condition {
  return live === null
    ? { kind: 'environment-absent', environment }
    : { kind: 'environment-at-revision', environment, revision: live.modifyRevision };
}

export function pinOfVariable(environment: string, live: EnvironmentReader | null, variable: string): Condition {
  const revision = live?.cursorAt(variable)?.changedRevision;
  return revision === undefined
    ? { kind: 'variable-absent', environment, variable }
    : { kind: 'variable-at-revision', environment, variable, revision };
}

export function targetsOf(write: WriteBody, read: Read): RequestTarget[] {
  return namesOf(write).map((environment) => {
    const [operations, live] = [operationsOn(write, environment), read(environment)];
    const variables = [...new Set(operations.flatMap(variablesOf))];
    const secrets = new Set<string>();
    for (const cursor = live?.variables(); cursor?.next();) if (cursor.secret) secrets.add(cursor.name);
    return {
      environment,
      actions: [
        ...new Set(operations.filter((each) => each.kind !== 'unset' || each.variables.length > 0).map(({ kind }) => kind)),
      ],
      variables: variables.slice(0, requestLimits.listedVariablesMax),
      variableCount: variables.length,
      needsReveal: operations.some((operation) => canWriteSecret(operation, secrets)),
    };
  });
}

function operationsOn({ operations }: WriteBody, name: string): Operation[] {
  return operations.filter(({ environment }) => environment === name);
}

function variablesOf(operation: Operation): readonly string[] {
  if (operation.kind === 'unset') return operation.variables;
  return 'variables' in operation ? operation.variables.map(({ name }) => name) : [];
}

/** The variables of its own environment that the templates of a `set` contain. */
function partsOf(operation: Operation): string[] {
  return (operation.kind === 'set' ? operation.variables : [])
    .flatMap(({ references = [] }) => references)
    .filter(({ environment }) => environment === '' || environment === operation.environment)
    .map(({ variable }) => variable);
}

function canWriteSecret(operation: Operation, secrets: ReadonlySet<string>): boolean {
  if (operation.kind === 'restore' || operation.kind === 'set-parents') return true;
  if (operation.kind === 'link-grants') return operation.give.length > 0;
  if (operation.kind === 'unset' || !('variables' in operation)) return false;
  return operation.variables.some(
    ({ name, secret, references }) => secret === true || references !== undefined || secrets.has(name),
  );
}
