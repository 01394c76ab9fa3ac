import type { KeyedHash } from '@env-cli/outbox';
import { markerPrefix } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

/**
 * The variable with the last write of a mirror to a workload. Azure has neither a version of a workload nor the author of its last change. If the
 * other variables are still those of the write, no other program has changed them since.
 */
const recordName = `${markerPrefix}CHANGE`;

/** The last change of a workload, if a mirror made it. */
export interface RecordedChange {
  /** The version that the write replaced. */
  readonly replaced: string;
  /** The time of the write, in milliseconds since 1970. */
  readonly writtenMs: number;
}

/** All variables of a workload. Null: Azure does not show the value. */
export type Variables = ReadonlyMap<string, string | null>;

/** Identifies a value in JSON without showing it. The order of fields does not matter, because Azure does not keep it. */
export function fingerprintOf(value: object, hash: KeyedHash): string {
  const text = JSON.stringify(value, (_name, each: unknown) => {
    if (typeof each !== 'object' || each === null || Array.isArray(each)) return each;
    return Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  });
  return hash(encodeUtf8(text)).slice(0, 32);
}

/** Identifies the variables of a workload. */
export function versionOf(variables: Variables, hash: KeyedHash): string {
  return fingerprintOf(Object.fromEntries(variables), hash);
}

/** The last change of the variables. Null: another program made it. */
export function lastChangeOf(variables: Variables, hash: KeyedHash): RecordedChange | null {
  const pattern = /^replaced=(?<replaced>\w+) content=(?<content>\w+) written=(?<written>\d{1,16})$/;
  const { replaced, content, written } = pattern.exec(variables.get(recordName) ?? '')?.groups ?? {};
  if (replaced === undefined || content !== versionOf(withoutRecord(variables), hash)) return null;
  return { replaced, writtenMs: Number(written) };
}

/** The record of a write that results in these variables. Null: they contain no mirror any more, and need no record. */
export function recordOf(
  variables: Variables,
  { replaced, writtenMs }: RecordedChange,
  hash: KeyedHash,
): { readonly name: string; readonly value: string | null } {
  const others = withoutRecord(variables);
  const hasMirror = [...others.keys()].some((name) => name.startsWith(markerPrefix));
  const value = `replaced=${replaced} content=${versionOf(others, hash)} written=${writtenMs}`;
  return { name: recordName, value: hasMirror ? value : null };
}

function withoutRecord(variables: Variables): Variables {
  return new Map([...variables].filter(([name]) => name !== recordName));
}
