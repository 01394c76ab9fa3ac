import type { Metadata } from '@grpc/grpc-js';

/** Its value has one name on each line, and no key. Versions that do not know it ignore it, but they would refuse a longer hello. */
const masterKeysKey = 'envcli-master-keys-bin';

export function withMasterKeys(metadata: Metadata, names: readonly string[] | undefined): Metadata {
  if (names !== undefined) metadata.set(masterKeysKey, Buffer.from(`${names.join('\n')}\n`));
  return metadata;
}

/** Null if the member made no announcement. */
export function masterKeysIn(metadata: Metadata): readonly string[] | null {
  const [value] = metadata.get(masterKeysKey);
  return value === undefined
    ? null
    : value
        .toString()
        .split('\n')
        .filter((name) => name !== '');
}
