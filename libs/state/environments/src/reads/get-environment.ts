import {
  environmentAt,
  environmentKeyBytes,
  type EnvironmentReader,
  EnvironmentRow,
  readLive,
  readProgress,
  type ReadTables,
  type Revision,
} from '@env-cli/keyspace';

import { refusalOfRevision } from './state-position.ts';
import type { Refusal } from '../results/command-refusal.ts';

/** An environment at a revision. Null is the newest revision. */
export interface EnvironmentRequest {
  readonly namespace: string;
  readonly name: string;
  readonly revision: Revision | null;
}

/** The environment, or `absent` if it did not exist at that revision. */
export type GetResult =
  | { readonly kind: 'found'; readonly environment: EnvironmentReader }
  | { readonly kind: 'absent' }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

export function getEnvironment(tables: ReadTables, request: EnvironmentRequest): GetResult {
  const { namespace, name, revision } = request;
  if (revision === null) return resultOf(readNewest(tables, namespace, name));
  const position = readProgress(tables);
  const refusal = refusalOfRevision(revision, position);
  if (refusal !== null) return { kind: 'refused', refusal };
  return resultOf(readAt(tables, namespace, name, revision, position.floor));
}

/** Several environments of one namespace. The result contains at least one. */
export interface BatchRequest {
  readonly namespace: string;
  readonly names: readonly string[];
  readonly revision: Revision | null;
  /** The result ends after this many bytes of records. */
  readonly bytesMax: number;
}

/** The environments in the order of their names. Null for an environment that does not exist. */
export type BatchGetResult =
  | {
      readonly kind: 'environments';
      readonly environments: readonly (EnvironmentReader | null)[];
      /** Number of names in the result. The other environments did not fit. */
      readonly count: number;
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Reads several environments from the same state. */
export function batchGet(tables: ReadTables, request: BatchRequest): BatchGetResult {
  const { namespace, names, revision, bytesMax } = request;
  const position = readProgress(tables);
  const refusal = revision === null ? null : refusalOfRevision(revision, position);
  if (refusal !== null) return { kind: 'refused', refusal };
  const environments: (EnvironmentReader | null)[] = [];
  let bytes = 0;
  for (const name of names) {
    if (bytes >= bytesMax) break;
    const environment =
      revision === null ? readNewest(tables, namespace, name) : readAt(tables, namespace, name, revision, position.floor);
    environments.push(environment);
    bytes += environment?.lengthBytes ?? 0;
  }
  return { kind: 'environments', environments, count: environments.length };
}

function resultOf(environment: EnvironmentReader | null): GetResult {
  return environment === null ? { kind: 'absent' } : { kind: 'found', environment };
}

function readNewest(tables: ReadTables, namespace: string, name: string): EnvironmentReader | null {
  const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
  return bytes === undefined ? null : readLive(namespace, name, bytes);
}

/** The environment at a revision that is not compacted. */
export function readAt(
  tables: ReadTables,
  namespace: string,
  name: string,
  revision: Revision,
  floor: Revision,
): EnvironmentReader | null {
  const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
  if (bytes === undefined) return null;
  return environmentAt(tables, namespace, name, new EnvironmentRow(namespace, name, bytes), revision, floor);
}
