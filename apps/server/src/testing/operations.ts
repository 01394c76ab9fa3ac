import type { MessageInitShape } from '@bufbuild/protobuf';
import { proposesSecret } from '@env-cli/editing';
import type { OperationSchema, VariableUpdateSchema } from '@env-cli/wire';

type OperationInit = MessageInitShape<typeof OperationSchema>;

/** Sets variables and creates the environment if it does not exist. Without `secret`, the variables keep their secret mark. */
export function setOperation(environment: string, values: Readonly<Record<string, string>>, secret?: boolean): OperationInit {
  const variables = Object.entries(values).map(([name, value]) =>
    secret === undefined ? undeclared(name, value) : { name, value, secret },
  );
  return { environment, action: { case: 'set', value: { createIfAbsent: true, variables } } };
}

/** A variable keeps its mark, and a new one is plain, whatever its name. Earlier members refuse `noGuess`, so it is set only if needed. */
function undeclared(name: string, value: string): { name: string; value: string; noGuess?: true } {
  return { name, value, ...(proposesSecret(name, value) && { noGuess: true }) };
}

export function createOperation(
  environment: string,
  values: Readonly<Record<string, string>>,
  labels: Record<string, string> = {},
): OperationInit {
  const variables = Object.entries(values).map(([name, value]) => undeclared(name, value));
  return { environment, action: { case: 'create', value: { variables, labels } } };
}

/** Changes properties of a variable, and keeps its value. */
export function keepOperation(
  environment: string,
  name: string,
  properties: Pick<MessageInitShape<typeof VariableUpdateSchema>, 'secret' | 'type' | 'comment' | 'value'>,
): OperationInit {
  return { environment, action: { case: 'set', value: { variables: [{ name, keepValue: true, ...properties }] } } };
}

export function unsetOperation(environment: string, name: string): OperationInit {
  return { environment, action: { case: 'unset', value: { names: [name] } } };
}

export function restoreOperation(environment: string, revision: bigint): OperationInit {
  return { environment, action: { case: 'restore', value: { revision } } };
}
