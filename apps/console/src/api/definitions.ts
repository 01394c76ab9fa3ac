import { timestampDate, timestampFromDate } from '@bufbuild/protobuf/wkt';
import type { DefinedEnvironment, DefinedVariable, PlannedOperation, Update } from '@env-cli/editing';
import { type Variable, VariableType } from '@env-cli/wire/messages';

import { enumName } from '../base/wording.ts';
import type { Shown } from './environments.ts';
import type { OperationInit } from './write.ts';

/** The plans that the console shares with the command line use the forms of the SDK. */
export function definedVariableOf(variable: Variable): DefinedVariable & { readonly valueHash: string } {
  const { name, value = null, secret, comment, valueHash, type, origin, template, expireTime } = variable;
  return {
    name,
    value,
    secret,
    comment,
    valueHash,
    type: type === VariableType.UNSPECIFIED ? null : (enumName(VariableType, type) as DefinedVariable['type']),
    ...(origin !== undefined && { origin }),
    ...(template && { template: { text: template.text ?? null, secret: template.secret } }),
    ...(expireTime && { expireTime: timestampDate(expireTime) }),
  };
}

export function definedOf({ variables, parents, grants, ...shown }: Shown): DefinedEnvironment {
  return { ...shown, variables: Array.from(variables.values(), definedVariableOf), links: { parents, grants } };
}

export function typeOf(update: Update): VariableType {
  const type = 'type' in update ? update.type : 'unspecified';
  return VariableType[type.toUpperCase() as keyof typeof VariableType];
}

/** For the operations that change variables. */
export function operationOf(operation: PlannedOperation): OperationInit {
  const { environment } = operation;
  if (operation.kind === 'unset') return { environment, action: { case: 'unset', value: { names: [...operation.names] } } };
  if (operation.kind !== 'set') throw new Error(`The operation ${operation.kind} changes more than variables.`);
  const variables = Object.entries(operation.variables).map(([name, update]) => ({
    name,
    ...update,
    type: typeOf(update) || undefined,
    expireTime: update.expireTime ? timestampFromDate(update.expireTime) : undefined,
  }));
  return { environment, action: { case: 'set', value: { variables } } };
}
