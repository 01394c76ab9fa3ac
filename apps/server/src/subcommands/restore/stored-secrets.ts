import { type Cipher, openValue, originOf } from '@env-cli/encryption';
import {
  ChangeReader,
  EnvironmentReader,
  keyAfter,
  nameOfKey,
  namespaceOfKey,
  partsOf,
  readLive,
  type ReadTables,
  type Row,
  type TableName,
  toRevision,
  type VariableCursor,
} from '@env-cli/keyspace';
import { decodeConflict, isSameValue, readSharedEnvironment, sharedKeys, valuesOf } from '@env-cli/regions';
import { BackupRefused } from '@env-cli/snapshot-file';

/** Numbers of encrypted values. The history counts each stored copy of a value. */
export interface OpenedValues {
  present: number;
  history: number;
  conflicts: number;
}

interface StoredVariables {
  readonly place: keyof OpenedValues;
  readonly namespace: string;
  readonly name: string;
  readonly variables: Iterable<VariableCursor | null>;
}

/** A row can have megabytes. */
const rowsPerRead = 16;
const anyPosition = { revision: toRevision(0), ordinal: 0 };
const placeNames = {
  present: 'the present value',
  history: 'a value in the history',
  conflicts: 'a value in a conflict',
} as const;

/** Decrypts every encrypted value of a state that was restored from `path`. Throws `BackupRefused`. */
export function openStoredSecrets(path: string, tables: ReadTables, ciphers: ReadonlyMap<number, Cipher>): OpenedValues {
  const opened = { present: 0, history: 0, conflicts: 0 };
  for (const { place, namespace, name, variables } of storedVariables(tables))
    for (const cursor of variables)
      for (const part of cursor === null ? [] : partsOf(cursor.variable())) {
        if (part.value.kind === 'plain') continue;
        const cipher = ciphers.get(part.value.keyId);
        if (cipher === undefined || openValue(cipher, originOf({ namespace, environment: name }, part), part.value) === null) {
          const what = `${placeNames[place]} of ${part.name} of ${name} in the namespace ${namespace} cannot be decrypted`;
          throw new BackupRefused('backup-damaged', path, what, 'Use another backup.');
        }
        opened[place]++;
      }
  return opened;
}

function* storedVariables(tables: ReadTables): Generator<StoredVariables> {
  for (const { key, value } of rowsOf(tables, 'environments')) {
    const [namespace, name] = [namespaceOfKey(key), nameOfKey(key)];
    yield { place: 'present', namespace, name, variables: variablesOf(readLive(namespace, name, value)) };
  }
  for (const { value } of rowsOf(tables, 'changes')) {
    const change = new ChangeReader(anyPosition, value);
    yield { place: 'history', namespace: change.namespace, name: change.name, variables: variablesOfChange(change) };
  }
  for (const { value } of rowsOf(tables, 'conflicts')) {
    const { namespace, name, environment } = decodeConflict(value);
    yield { place: 'conflicts', namespace, name, variables: variablesOf(environment) };
  }
  const rowLetter = sharedKeys.row('', '').codePointAt(0);
  for (const { key } of rowsOf(tables, 'shared')) {
    if (key[0] !== rowLetter) continue;
    const [namespace, name] = [namespaceOfKey(key.subarray(1)), nameOfKey(key.subarray(1))];
    yield { place: 'conflicts', namespace, name, variables: lostValuesOf(tables, namespace, name) };
  }
}

function* variablesOf(environment: EnvironmentReader | null): Generator<VariableCursor> {
  for (const cursor = environment?.variables(); cursor?.next();) yield cursor;
}

function* variablesOfChange(change: ChangeReader): Generator<VariableCursor | null> {
  const { namespace, name, propertiesAfter, keyframeContent } = change;
  for (const { before, after } of change.variableChanges()) yield* [before, after];
  if (keyframeContent !== null) yield* variablesOf(new EnvironmentReader(namespace, name, propertiesAfter, keyframeContent));
}

/** The values of concurrent writes that a shared environment keeps and does not show. */
function* lostValuesOf(tables: ReadTables, namespace: string, name: string): Generator<VariableCursor | null> {
  const { row, live } = readSharedEnvironment(tables, namespace, name);
  const shown = valuesOf(live);
  for (const write of row?.state.writes ?? [])
    for (const [key, value] of write.registers) if (!isSameValue(value, shown.get(key))) yield value;
}

function* rowsOf(tables: ReadTables, table: TableName): Generator<Row> {
  let rows = tables.range(table, { limit: rowsPerRead });
  while (rows.length > 0) {
    yield* rows;
    rows = tables.range(table, { from: keyAfter(rows.at(-1)!.key), limit: rowsPerRead });
  }
}
