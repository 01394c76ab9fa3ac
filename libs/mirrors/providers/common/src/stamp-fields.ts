import type { Stamp } from '@env-cli/mirroring';

/** The fields of an ownership stamp. A provider stores each in a tag, a label or an annotation. */
export type StampField = 'cluster' | 'epoch' | 'mirror' | 'environment' | 'revision' | 'hash' | 'before' | 'origin' | 'types';

/** Most stamps have no types. */
type StampFields = Readonly<Record<Exclude<StampField, 'types'>, string>> & { readonly types?: string };

/**
 * The fields of the stamp of a new value. A store that cannot write a value and its stamp in one call gets the stamp first. It then also
 * contains the stamp of the value `before`, so that the mirror recognises both values as its own after a crash.
 */
export function stampFieldsOf(stamp: Stamp, before: Stamp | null = null): StampFields {
  return {
    cluster: stamp.clusterId,
    epoch: String(stamp.epoch),
    mirror: stamp.mirror,
    environment: stamp.environment,
    revision: String(stamp.revision),
    hash: stamp.valueHash,
    before: before === null ? '-' : `${before.epoch} ${before.revision} ${before.valueHash}`,
    origin: stamp.origin ?? '-',
    ...(stamp.fieldTypes && { types: stamp.fieldTypes }),
  };
}

/**
 * Reads the fields of {@link stampFieldsOf}: the stamp of the previous value, if there is one, and the stamp of the latest write. Incomplete or
 * edited fields contain no stamp. `field` returns an empty string for a field that is missing.
 */
export function stampsOf(field: (name: StampField) => string): readonly Stamp[] {
  const clusterId = field('cluster');
  const mirror = field('mirror');
  const environment = field('environment');
  const newest = ageOf(`${field('epoch')} ${field('revision')} ${field('hash')}`);
  if (clusterId === '' || mirror === '' || environment === '' || newest === null) return [];
  const before = ageOf(field('before'));
  const origin = (['created', 'adopted'] as const).find((each) => each === field('origin'));
  return (before === null ? [newest] : [before, newest]).map((age) => ({
    clusterId,
    mirror,
    environment,
    ...age,
    ...(origin && { origin }),
    ...(field('types') && { fieldTypes: field('types') }),
  }));
}

function ageOf(text: string): Pick<Stamp, 'epoch' | 'revision' | 'valueHash'> | null {
  const [, epoch, revision, valueHash] = /^(\d{1,16}) (\d{1,16}) ([0-9a-f]+)$/.exec(text) ?? [];
  if (epoch === undefined || revision === undefined || valueHash === undefined) return null;
  return { epoch: Number(epoch), revision: Number(revision), valueHash };
}
