import type { PlainVariable } from '@env-cli/outbox';
import type { WorkloadRules } from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';

/** Maximum size of all variables of a function in bytes, in the form in which Lambda measures them: as a JSON object. */
export const variablesBytesMax = 4_096;

/** The names that Lambda sets itself (Developer Guide, "Working with Lambda environment variables"). Others that start with `AWS_` are allowed. */
const reservedNames = new Set([
  'AWS_ACCESS_KEY',
  'AWS_ACCESS_KEY_ID',
  'AWS_DEFAULT_REGION',
  'AWS_EXECUTION_ENV',
  'AWS_LAMBDA_FUNCTION_MEMORY_SIZE',
  'AWS_LAMBDA_FUNCTION_NAME',
  'AWS_LAMBDA_FUNCTION_VERSION',
  'AWS_LAMBDA_INITIALIZATION_TYPE',
  'AWS_LAMBDA_LOG_GROUP_NAME',
  'AWS_LAMBDA_LOG_STREAM_NAME',
  'AWS_LAMBDA_RUNTIME_API',
  'AWS_REGION',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'LAMBDA_RUNTIME_DIR',
  'LAMBDA_TASK_ROOT',
]);

export const lambdaRules: WorkloadRules = {
  workloadNameProblem: (name) =>
    /^[A-Za-z0-9_-]{1,64}$/.test(name)
      ? null
      : `${name} is not a valid function name: it must have 1 to 64 letters, digits and _-. Use another name template`,
  variableProblem(name) {
    if (!/^[A-Za-z][A-Za-z0-9_]+$/.test(name)) {
      return 'Lambda accepts only names with at least two letters, digits or _ that start with a letter: rename it';
    }
    return reservedNames.has(name) ? 'Lambda reserves this name: rename it' : null;
  },
  // The exact size is known before the update, with the variables of other owners and the marker.
  totalProblem(variables: readonly PlainVariable[]) {
    const bytes = variablesBytes(variables.map(({ name, value }) => [name, decodeUtf8(value)]));
    return bytes > variablesBytesMax ? sizeProblem(bytes) : null;
  },
};

export function variablesBytes(variables: Iterable<readonly [string, string]>): number {
  return Buffer.byteLength(JSON.stringify(Object.fromEntries(variables)));
}

export function sizeProblem(bytes: number): string {
  return `all variables of the function together would have ${bytes} bytes, and Lambda accepts ${variablesBytesMax}: let the function read large values from Parameter Store`;
}
