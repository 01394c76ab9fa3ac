import type { DefinedEnvironment, DefinedVariable, PlannedOperation } from '@env-cli/editing';
import { unreachable } from '@env-cli/support';
import { type Environment, type SetOperation, View } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { definedVariableOf, operationOf } from '../api/definitions.ts';
import { read } from '../api/read.ts';
import type { ActionInit, OperationInit } from '../api/write.ts';
import { namespace } from '../base/place.ts';

/** `sources` are the environments that its template refers to. */
type Defined = DefinedVariable & { readonly sources: readonly string[] };

export interface Definition extends DefinedEnvironment {
  readonly variables: readonly Defined[];
  readonly modifyRevision: bigint;
  readonly home: string;
  readonly isFrozen: boolean;
  /** Whether it can be out of date, because the leader or the home region did not respond. */
  readonly isEventual: boolean;
  /** The parents, and the environments that templates refer to. */
  readonly sources: readonly string[];
}

interface Reading {
  readonly view?: View;
  /** Empty for all. */
  readonly variables?: string[];
  readonly revision?: bigint;
}

/** With the full view, the read is audited. */
export async function readDefinition(name: string, { variables = [], ...asked }: Reading = {}): Promise<Definition> {
  const { environment, home, isEventual } = await read((options, call) =>
    api.environments.get({ namespace, name, variables, options: { ...options, ...asked } }, call),
  );
  return { ...definitionOf(environment!, home), isEventual };
}

function definitionOf(
  { name, labels, description, modifyRevision, links, variables }: Environment,
  home: string,
): Omit<Definition, 'isEventual'> {
  return {
    name,
    labels,
    description,
    modifyRevision,
    home,
    ...(links && { links }),
    isFrozen: links?.frozen === true,
    sources: [...(links?.parents ?? []), ...variables.flatMap(({ template }) => template?.sources ?? [])],
    variables: variables.map((each) => ({ ...definedVariableOf(each), sources: each.template?.sources ?? [] })),
  };
}

/** Reveals no more than a write needs, because the audit log counts each secret as known to the user. */
export async function withRevealed(masked: Definition, isNeeded: (variable: Defined) => boolean): Promise<Definition> {
  const variables = masked.variables.filter((each) => each.value === null && isNeeded(each)).map(({ name }) => name);
  if (variables.length === 0) return masked;
  const full = await readDefinition(masked.name, { view: View.FULL, variables });
  if (full.modifyRevision !== masked.modifyRevision) throw new Error(`${masked.name} has changed meanwhile. Try again.`);
  const revealed = new Map(full.variables.map((each) => [each.name, each]));
  return { ...masked, variables: masked.variables.map((each) => revealed.get(each.name) ?? each) };
}

export const isOwn = ({ origin }: { readonly origin?: string | undefined }): boolean => origin === undefined;

export const operationsOf = (planned: readonly PlannedOperation[]): OperationInit[] =>
  planned.map((operation) => ({ environment: operation.environment, action: actionOf(operation) }));

function actionOf(operation: PlannedOperation): ActionInit {
  switch (operation.kind) {
    case 'create': {
      const { variables } = operationOf({ ...operation, kind: 'set' }).action!.value as SetOperation;
      return { case: 'create', value: { variables, labels: operation.labels, description: operation.description } };
    }
    case 'set':
    case 'unset':
      return operationOf(operation).action!;
    case 'set-parents':
      return { case: 'setParents', value: { parents: [...operation.parents] } };
    case 'link-grants': {
      const give = operation.give.map(({ scope, variables }) => ({ scope, variables: [...variables] }));
      return { case: 'linkGrants', value: { give, revoke: [...(operation.revoke ?? [])] } };
    }
    case 'delete':
      return { case: 'delete', value: {} };
    default:
      return unreachable(operation);
  }
}
