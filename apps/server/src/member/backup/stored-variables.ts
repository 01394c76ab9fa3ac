import {
  ChangeReader,
  EnvironmentReader,
  nameOfKey,
  namespaceOfKey,
  readLive,
  type Row,
  type TableName,
  toRevision,
  type VariableCursor,
} from '@env-cli/keyspace';
import { decodeConflict, decodeSharedRow, sharedKeys } from '@env-cli/regions';

/** The tables whose rows can contain values. */
export const tablesWithValues = ['environments', 'changes', 'conflicts', 'shared'] as const satisfies readonly TableName[];

/** The values in one row. */
export interface StoredVariables {
  readonly place: 'present' | 'history' | 'conflicts';
  readonly namespace: string;
  readonly name: string;
  readonly variables: Iterable<VariableCursor | null>;
}

const anyPosition = { revision: toRevision(0), ordinal: 0 };
const sharedRowLetter = sharedKeys.row('', '').codePointAt(0);

/** Returns null for a row without values. */
export function storedVariablesOf(table: string, { key, value }: Row): StoredVariables | null {
  if (table === 'environments') {
    const [namespace, name] = [namespaceOfKey(key), nameOfKey(key)];
    return { place: 'present', namespace, name, variables: variablesOf(readLive(namespace, name, value)) };
  }
  if (table === 'changes') {
    const change = new ChangeReader(anyPosition, value);
    return { place: 'history', namespace: change.namespace, name: change.name, variables: variablesOfChange(change) };
  }
  if (table === 'conflicts') {
    const { namespace, name, environment } = decodeConflict(value);
    return { place: 'conflicts', namespace, name, variables: variablesOf(environment) };
  }
  if (table !== 'shared' || key[0] !== sharedRowLetter) return null;
  // The row stores only the values of concurrent writes that its environment does not show.
  const variables = decodeSharedRow(value, { get: () => null }).state.writes.flatMap(({ registers }) => [...registers.values()]);
  return { place: 'conflicts', namespace: namespaceOfKey(key.subarray(1)), name: nameOfKey(key.subarray(1)), variables };
}

function* variablesOf(environment: EnvironmentReader | null): Generator<VariableCursor> {
  for (const cursor = environment?.variables(); cursor?.next();) yield cursor;
}

function* variablesOfChange(change: ChangeReader): Generator<VariableCursor | null> {
  const { namespace, name, propertiesAfter, keyframeContent } = change;
  for (const { before, after } of change.variableChanges()) yield* [before, after];
  if (keyframeContent !== null) yield* variablesOf(new EnvironmentReader(namespace, name, propertiesAfter, keyframeContent));
}
