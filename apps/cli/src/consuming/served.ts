import type { EnvCliError, Environment, Reason } from '@env-cli/client';
import { type ExportFormat, exportFormats, type RevealedVariable } from '@env-cli/formats';

export interface Values {
  readonly kind: 'values';
  readonly variables: readonly RevealedVariable[];
  /** Null for a mirror. */
  readonly revision: number | null;
  readonly source: 'cluster' | 'cache' | 'mirror';
  /** Time since the source confirmed the values. */
  readonly ageMs: number;
  /** A healthy member reports each change, and confirms the values in intervals. */
  readonly isFollowing?: boolean;
  /** The environment does not follow its sources. */
  readonly frozen?: boolean;
  /** Present while the cache still has earlier values. */
  readonly saving?: Promise<void>;
}

export interface NoValues {
  /** `waiting`: the cluster has not responded yet. The other kinds withdraw what was served before. */
  readonly kind: 'waiting' | 'denied' | 'missing' | 'expired';
  readonly why: string;
}

/** What the agent has of an environment. */
export type Served = Values | NoValues;

/** One of the environments that the agent serves. */
export interface ServedEnvironment {
  readonly name: string;
  readonly served: Served;
}

/** The environments with a prefix that the agent serves. */
export interface ServedPrefix {
  readonly prefix: string;
  servedOf(name: string): Served;
}

export const expired: NoValues = { kind: 'expired', why: 'the cluster has not confirmed the values within --max-age' };
export const waiting: NoValues = { kind: 'waiting', why: 'the cluster has not responded yet' };

export function formatNamed(name: string): ExportFormat | undefined {
  return exportFormats.find((format) => format === name);
}

const withdrawalByReason: Partial<Record<Reason, NoValues['kind']>> = {
  ACCESS_DENIED: 'denied',
  IDENTITY_BLOCKED: 'denied',
  TOKEN_REJECTED: 'denied',
  ENVIRONMENT_NOT_FOUND: 'missing',
};

/** Returns null if the values stay in use after this error. */
export function withdrawalOf(error: EnvCliError | null): NoValues | null {
  const kind = error === null ? undefined : withdrawalByReason[error.reason];
  return error === null || kind === undefined ? null : { kind, why: error.message };
}

/** An environment with masked secrets is not served, because it would look complete. */
export function valuesOf(
  { variables, modifyRevision, links }: Environment,
  source: Values['source'],
  ageMs: number,
  { saving = null, isFollowing = false }: { readonly saving?: Promise<void> | null; readonly isFollowing?: boolean } = {},
): Served {
  const revealed = variables.flatMap(({ name, value }) => (value === null ? [] : [{ name, value }]));
  if (revealed.length < variables.length)
    return { kind: 'denied', why: 'the agent may not read the secrets. Give it the role consumer' };
  const values: Values = {
    kind: 'values',
    variables: revealed,
    revision: modifyRevision,
    source,
    ageMs,
    isFollowing,
    ...(links?.frozen && { frozen: true }),
  };
  return saving === null ? values : { ...values, saving };
}

/** A line for the log. It contains no value. */
export function describeServed(served: Served): string {
  if (served.kind !== 'values') return `not served: ${served.why}`;
  const frozen = served.frozen ? "; it is frozen, so its values can be outdated: see 'env-cli check'" : '';
  return `serving ${served.revision === null ? 'values' : `revision ${served.revision}`} from the ${served.source}${frozen}`;
}
