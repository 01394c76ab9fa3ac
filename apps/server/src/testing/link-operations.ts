import type { MessageInitShape } from '@bufbuild/protobuf';
import type { OperationSchema, PolicySchema, SchemaSchema } from '@env-cli/wire';

import { setOperation } from './operations.ts';

type OperationInit = MessageInitShape<typeof OperationSchema>;

export function grantOperation(environment: string, scope: string, ...variables: string[]): OperationInit {
  return { environment, action: { case: 'linkGrants', value: { give: [{ scope, variables }] } } };
}

export function revokeOperation(environment: string, scope: string): OperationInit {
  return { environment, action: { case: 'linkGrants', value: { revoke: [scope] } } };
}

/** Sets the parents, and creates the environment if it does not exist. */
export function childOperations(environment: string, ...parents: string[]): OperationInit[] {
  return [setOperation(environment, {}), { environment, action: { case: 'setParents', value: { parents } } }];
}

/** Creates the environment if it does not exist. */
export function templateOperation(environment: string, name: string, template: string): OperationInit {
  return { environment, action: { case: 'set', value: { createIfAbsent: true, variables: [{ name, template }] } } };
}

export function schemaPolicy(
  name: string,
  scope: string,
  schema: MessageInitShape<typeof SchemaSchema>,
): MessageInitShape<typeof PolicySchema> {
  return { name, scope, kind: { case: 'schema', value: schema } };
}
