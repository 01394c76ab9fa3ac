import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

import { labelHash } from './label-hash.ts';

/** The annotation with the ownership stamp, as JSON. Other programs can have further annotations. */
export const stampAnnotation = 'env-cli.stamp';
/** The stamp of a secret that a mirror has removed in a reversible way, and the versions that it has disabled for that. */
export const removedAnnotation = 'env-cli.removed';
export const disabledAnnotation = 'env-cli.disabled';

/** Labels that find the secrets of a mirror and of an environment. Values of labels are short, so they contain hashes. */
const mirrorLabel = 'env-cli-mirror';
const environmentLabel = 'env-cli-environment';

/** The labels and annotations of a secret. */
export interface Marks {
  readonly labels?: Readonly<Record<string, string>> | null;
  readonly annotations?: Readonly<Record<string, string>> | null;
}

/** The content of the annotation. */
export interface SecretStamp {
  /** The stamp of the previous value and the stamp of the latest write. Empty: no mirror owns the secret. */
  readonly stamps: readonly Stamp[];
  /** Numbers of older versions that this mirror wrote and has not destroyed, in ascending order. */
  readonly oldVersions: readonly number[];
  /** The version that existed before the mirror owned the secret. The mirror never destroys it. 0: there was none. */
  readonly adoptedVersion: number;
  /** The number that the latest write expected for its version. 0: it added none. Null: a version up to 0.5.0 wrote the stamp. */
  readonly expectedVersion: number | null;
  /** Number of the mirror's versions that the latest write has kept, with the newest one. Null: a version up to 0.5.0 wrote the stamp. */
  readonly keptCount: number | null;
  /** The variable in the secret. Null if the secret contains a whole environment, or if no mirror owns it. */
  readonly variable: string | null;
}

interface NewStamp {
  readonly stamp: Stamp;
  /** The stamp of the value that the write replaces. */
  readonly before: Stamp | null;
  /** The variables in the secret. The name of a secret loses their spelling. */
  readonly variables: readonly string[];
  readonly oldVersions: readonly number[];
  readonly adoptedVersion: number;
  readonly expectedVersion: number;
  readonly keptCount: number | null;
}

export function annotationOf({
  stamp,
  before,
  variables,
  oldVersions,
  adoptedVersion,
  expectedVersion,
  keptCount,
}: NewStamp): string {
  return JSON.stringify({
    ...stampFieldsOf(stamp, before),
    // The names of a whole environment would be too long for an annotation.
    ...(variables.length === 1 ? { variable: variables[0] } : {}),
    versions: oldVersions.join(' '),
    adopted: String(adoptedVersion),
    expected: String(expectedVersion),
    kept: String(keptCount ?? ''),
  });
}

/** The annotations of a secret whose mirror has only these old versions left. */
export function withOldVersions(
  { annotations }: Marks,
  oldVersions: readonly number[],
  keptCount: number,
): Marks['annotations'] & {} {
  const fields = { ...fieldsOf(annotations?.[stampAnnotation] ?? ''), versions: oldVersions.join(' '), kept: String(keptCount) };
  return { ...annotations, [stampAnnotation]: JSON.stringify(fields) };
}

/** Reads the annotation of a secret. An incomplete or edited one contains no stamp. */
export function readAnnotation({ annotations }: Marks): SecretStamp {
  const fields = fieldsOf(annotations?.[stampAnnotation] ?? '');
  const field = (name: StampField | 'versions' | 'adopted' | 'expected' | 'kept' | 'variable') =>
    typeof fields[name] === 'string' ? fields[name] : '';
  return {
    stamps: stampsOf(field),
    oldVersions: field('versions').split(' ').map(Number).filter(isVersion),
    adoptedVersion: Number(field('adopted')) || 0,
    expectedVersion: field('expected') === '' ? null : Number(field('expected')) || 0,
    keptCount: Number(field('kept')) || null,
    variable: field('variable') === '' ? null : field('variable'),
  };
}

export function labelsOf({ clusterId, mirror, environment }: StampOwner & { readonly environment: string }) {
  return { [mirrorLabel]: labelHash(`${clusterId}/${mirror}`), [environmentLabel]: labelHash(environment) };
}

/** The labels and annotations of other programs. */
export function foreignMarksOf(marks: Marks) {
  const { [mirrorLabel]: _mirror, [environmentLabel]: _environment, ...labels } = marks.labels ?? {};
  const {
    [stampAnnotation]: _stamp,
    [removedAnnotation]: _removed,
    [disabledAnnotation]: _disabled,
    ...annotations
  } = marks.annotations ?? {};
  return { labels, annotations };
}

/** A filter for the secrets of a mirror, or of one of its environments (cloud.google.com/secret-manager/docs/filtering). */
export function filterOf(owner: StampOwner, environment: string | null): string {
  const labels = Object.entries(labelsOf({ ...owner, environment: environment ?? '' }));
  return labels
    .slice(0, environment === null ? 1 : 2)
    .map(([name, value]) => `labels.${name}=${value}`)
    .join(' AND ');
}

export function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

function isVersion(number: number): boolean {
  return Number.isSafeInteger(number) && number > 0;
}
