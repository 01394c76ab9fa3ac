import type { VariableContent } from '@env-cli/keyspace';

/** The variable that a value belongs to. A value that was encrypted for one variable does not decrypt for another. */
export interface SecretPlace {
  readonly namespace: string;
  readonly environment: string;
  readonly variable: string;
}

/** The variable for which a value of an environment is sealed. */
export function originOf(
  { namespace, environment }: Omit<SecretPlace, 'variable'>,
  { name, details }: VariableContent,
): SecretPlace {
  return { namespace, environment: details?.origin || environment, variable: name };
}
