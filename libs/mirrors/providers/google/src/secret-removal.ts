/** The record of a reversible removal in the annotations of a secret. */
import { stampFieldsOf } from '@env-cli/provider-common';

import type { RemovedValue } from './removed-value.ts';
import {
  disabledAnnotation,
  fieldsOf,
  foreignMarksOf,
  labelsOf,
  type Marks,
  removedAnnotation,
  stampAnnotation,
} from './secret-stamp.ts';

export function isRemoved({ annotations }: Marks): boolean {
  return annotations?.[removedAnnotation] !== undefined && annotations[stampAnnotation] === undefined;
}

/** Whether a removal is complete or has begun. */
export function hasRemoval(marks: Marks): boolean {
  return isRemoved(marks) || marks.annotations?.[disabledAnnotation] !== undefined;
}

/** A secret with the stamp that it had before its removal. */
export function beforeRemoval<Secret extends Marks>(secret: Secret): Secret {
  const { annotations } = secret;
  return isRemoved(secret)
    ? { ...secret, annotations: { ...annotations, [stampAnnotation]: annotations![removedAnnotation]! } }
    : secret;
}

export function isRecorded({ annotations }: Marks, version: number): boolean {
  const ranges = [...(annotations?.[disabledAnnotation] ?? '').matchAll(/(\d+)-(\d+)/g)];
  return ranges.some(([, first, last]) => version >= Number(first) && version <= Number(last));
}

export function fingerprintOf(marks: Marks): string | undefined {
  const { fingerprint } = fieldsOf(beforeRemoval(marks).annotations?.[stampAnnotation] ?? '');
  return typeof fingerprint === 'string' ? fingerprint : undefined;
}

export function withRecord(
  marks: Marks,
  { stamps, fingerprint = fingerprintOf(marks) }: RemovedValue,
  versions: readonly number[],
  state: 'owned' | 'removed',
): Marks {
  const { labels, annotations } = foreignMarksOf(marks);
  const stamp = stamps.at(-1)!;
  const fields = {
    ...fieldsOf(beforeRemoval(marks).annotations?.[stampAnnotation] ?? ''),
    ...stampFieldsOf(stamp, stamps.at(-2)),
    fingerprint: versions.length > 0 ? fingerprint : undefined,
  };
  return {
    labels: state === 'owned' ? { ...labels, ...labelsOf(stamp) } : labels,
    annotations: {
      ...annotations,
      [state === 'owned' ? stampAnnotation : removedAnnotation]: JSON.stringify(fields),
      ...(versions.length > 0 && { [disabledAnnotation]: rangesOf(versions) }),
    },
  };
}

/** Such as `1-38 40-40`. A secret can have more versions than an annotation could list. */
function rangesOf(versions: readonly number[]): string {
  const ranges: [first: number, last: number][] = [];
  for (const version of versions.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.[1] === version - 1) range[1] = version;
    else ranges.push([version, version]);
  }
  return ranges.map((range) => range.join('-')).join(' ');
}
