import { decodeUserFile, shownPath } from '@env-cli/support';

import { type Connection, InvalidConnection, parseConnection } from './connection-line.ts';

type Variables = Readonly<Record<string, string | undefined>>;

const [lineVariable, fileVariable] = ['ENV_CLI_CONNECTION', 'ENV_CLI_CONNECTION_FILE'];
const clusterVariables = ['ENDPOINT', 'URL', 'CA', 'CONTEXT', 'REGION_CONTEXTS'].map((name) => `ENV_CLI_${name}`);
const identityVariables = ['TOKEN', 'TOKEN_FILE', 'CERT', 'IDENTITY'].map((name) => `ENV_CLI_${name}`);

/** The variable that contains a connection or names its file. */
export function connectionVariableOf(variables: Variables): string | undefined {
  return [lineVariable, fileVariable].find((name) => variables[name]);
}

/** Null without such a variable. Throws {@link InvalidConnection}, also if another variable contradicts the line. `read` must have a limit. */
export function connectionIn(variables: Variables, read: (path: string) => Uint8Array): Connection | null {
  const name = connectionVariableOf(variables);
  if (name === undefined) return null;
  const value = variables[name]!;
  const connection =
    name === lineVariable ? parseConnection(value, name) : parseConnection(textOf(value, read), `the file of ${name}`);
  const rivals = [fileVariable, ...clusterVariables, ...(connection.token === '' ? [] : identityVariables)];
  const rival = rivals.find((each) => each !== name && variables[each]);
  if (rival !== undefined) throw new InvalidConnection('rival', `${name} and ${rival}`);
  return connection;
}

function textOf(path: string, read: (path: string) => Uint8Array): string {
  try {
    return decodeUserFile(read(path)) ?? '';
  } catch {
    throw new InvalidConnection('file', `${fileVariable} (${shownPath(path)})`);
  }
}
