import {
  binaryString,
  bytesOfBinaryString,
  environmentKey,
  environmentKeyBytes,
  type EnvironmentReader,
  keyAfter,
  readLive,
  type ReadTables,
} from '@env-cli/keyspace';
import { ByteReader, ByteWriter, decodeUtf8, MalformedBytes } from '@env-cli/support';

import type { Scope } from '../placement.ts';
import { type KeyOrder, storedJson } from '../stored-json.ts';
import type { MergeUnit } from './conflict-resolver.ts';
import { readCrdt, type ShownValues, writeCrdt } from './crdt-codec.ts';
import type { CrdtEnvironment } from './crdt-environment.ts';
import { type RegisterValues, valuesOf } from './register-values.ts';
import { unionOf, type VersionVector } from './version-vector.ts';

const format = 1;
const sequenceDigits = 14;
/** Keys of an index that one read returns. */
const keysPerRead = 64;

/** The keys of the table `shared`, as binary strings. The rows of the indexes are empty. */
export const sharedKeys = {
  /** A {@link SharedProgress}. */
  progress: (placement: number): string => `p${placement}`,
  /** A {@link SharedRow}. */
  row: (namespace: string, name: string): string => `r${environmentKey(namespace, name)}`,
  /** The index of rows with open conflicts. */
  conflicts: (namespace: string, name: string): string => `c${environmentKey(namespace, name)}`,
  /** The index of rows with tombstones to remove. */
  tombstones: (namespace: string, name: string): string => `t${environmentKey(namespace, name)}`,
  /** The index of all rows by their last change. Feeds read it, so they do not depend on the history. */
  changes: (placement: number, { sequence, name }: ChangedName): string =>
    `s${placement} ${sequence.toString(16).padStart(sequenceDigits, '0')}${name}`,
} as const;

export interface ChangedName {
  readonly sequence: number;
  readonly name: string;
}

/** What this region has taken from another one. */
export interface SourceProgress {
  readonly region: number;
  readonly writer: string;
  /** Each batch names the present token and sets a new one. */
  readonly token: number;
  /** This region has merged the rows of that writer up to this sequence. */
  readonly position: number;
  /** The forgotten writes that a running sweep removes here. Otherwise empty. */
  readonly swept: VersionVector;
  /** What the source had when this region last had all of its rows. */
  readonly has: VersionVector;
}

/** One shared placement in this region. */
export interface SharedProgress {
  /** Counts the writes and merges that changed a row. */
  readonly sequence: number;
  /** The writes that all environments have seen. */
  readonly has: VersionVector;
  /** The writes that deleted environments had seen when their rows were removed. It is a part of `has`, and of each `seen`. */
  readonly forgotten: VersionVector;
  readonly sources: readonly SourceProgress[];
}

export interface SharedRow {
  readonly unit: MergeUnit;
  readonly sequence: number;
  /** The highest number that a write of the environment has had. */
  readonly lastNumber: number;
  readonly state: CrdtEnvironment;
}

export function encodeSharedProgress(progress: SharedProgress, order: KeyOrder): Uint8Array {
  return storedJson(progress, order);
}

export function decodeSharedProgress(bytes: Uint8Array | undefined): SharedProgress {
  return bytes === undefined
    ? { sequence: 0, has: [], forgotten: [], sources: [] }
    : (JSON.parse(decodeUtf8(bytes)) as SharedProgress);
}

/** `shown` are the values in the row of the environment. */
export function encodeSharedRow({ unit, sequence, lastNumber, state }: SharedRow, shown: RegisterValues): Uint8Array {
  const writer = new ByteWriter(1024).u8(format).u8(Number(unit === 'environment'));
  return writeCrdt(writer.varint(sequence).varint(lastNumber), state, shown).take();
}

export function decodeSharedRow(bytes: Uint8Array, shown: ShownValues): SharedRow {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('a shared environment of an unknown format');
  const unit = reader.u8() === 0 ? 'variable' : 'environment';
  return { unit, sequence: reader.varint(), lastNumber: reader.varint(), state: readCrdt(reader, shown) };
}

/** The whole state of an environment, which includes the forgotten writes of its placement. */
export function crdtOf(row: SharedRow | null, { forgotten }: SharedProgress): CrdtEnvironment {
  return { seen: unionOf(row?.state.seen ?? [], forgotten), writes: row?.state.writes ?? [] };
}

export function readSharedProgress(tables: ReadTables, placement: number): SharedProgress {
  return decodeSharedProgress(tables.get('shared', bytesOfBinaryString(sharedKeys.progress(placement))));
}

export interface SharedEnvironment {
  readonly row: SharedRow | null;
  readonly live: EnvironmentReader | null;
  /** The size of both. */
  readonly bytes: number;
}

export function readSharedEnvironment(tables: ReadTables, namespace: string, name: string): SharedEnvironment {
  const environment = tables.get('environments', environmentKeyBytes(namespace, name));
  const live = environment === undefined ? null : readLive(namespace, name, environment);
  const row = tables.get('shared', bytesOfBinaryString(sharedKeys.row(namespace, name)));
  return {
    row: row === undefined ? null : decodeSharedRow(row, valuesOf(live)),
    live,
    bytes: (row?.length ?? 0) + (live?.lengthBytes ?? 0),
  };
}

/** The names with a prefix that have a row or are in an index, from the name `from` on. */
export function* sharedNames(
  tables: ReadTables,
  kind: 'row' | 'conflicts' | 'tombstones',
  { namespace, prefix }: Scope,
  from = '',
): Generator<string> {
  const keyOf = (name: string): string => sharedKeys[kind](namespace, name);
  // A row can have megabytes.
  const limit = kind === 'row' ? 1 : keysPerRead;
  for (const key of keysOf(tables, keyOf(from > prefix ? from : prefix), keyOf(`${prefix}\u00ff`), limit))
    yield key.slice(keyOf('').length);
}

/** The rows of a placement in the order of their last changes, from `from` on. */
export function* changedNames(tables: ReadTables, placement: number, from: ChangedName): Generator<ChangedName> {
  const end = sharedKeys.changes(placement, { sequence: Number.MAX_SAFE_INTEGER, name: '' });
  for (const key of keysOf(tables, sharedKeys.changes(placement, from), end, keysPerRead))
    yield { sequence: Number.parseInt(key.slice(end.length - sequenceDigits, end.length), 16), name: key.slice(end.length) };
}

/** The number of shared environments with open conflicts in all namespaces, up to `limit`. */
export function countSharedConflicts(tables: ReadTables, limit: number): number {
  return tables.range('shared', { from: bytesOfBinaryString('c'), to: bytesOfBinaryString('d'), limit }).length;
}

function* keysOf(tables: ReadTables, first: string, end: string, limit: number): Generator<string> {
  const to = bytesOfBinaryString(end);
  for (let from = bytesOfBinaryString(first); ;) {
    const rows = tables.range('shared', { from, to, limit });
    for (const { key } of rows) yield binaryString(key);
    if (rows.length < limit) return;
    from = keyAfter(rows.at(-1)!.key);
  }
}
