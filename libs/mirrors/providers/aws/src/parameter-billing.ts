import { type StoredObject, TargetError } from '@env-cli/outbox';
import { batchesOf } from '@env-cli/provider-common';

import type { AwsTarget } from './aws-target.ts';
import { refusalOf } from './failure.ts';
import { copySuffix } from './parameter-downgrade.ts';
import { batchMax, type ParameterReader } from './parameter-reader.ts';
import { tagNames } from './stamp-tags.ts';

/** The parameters of a mirror, or all below the prefix, with their tiers. Only DescribeParameters shows these, and it returns no values. */
export async function* billedParameters(
  reader: ParameterReader,
  { prefix, names }: AwsTarget,
  mirror: string | null,
): AsyncGenerator<StoredObject> {
  const selection = { folder: prefix, isRecursive: true };
  const tags = mirror === null ? [] : [{ Key: tagNames.mirror, Value: mirror }];
  const adopted =
    mirror === null ? null : await reader.namesWithTags(selection, [...tags, { Key: tagNames.origin, Value: 'adopted' }]);
  const parameters = [];
  for await (const parameter of reader.withTags(selection, tags)) parameters.push(parameter);
  const sizes = await sizesOf(
    reader,
    mirror === null ? parameters.flatMap(({ Name, Tier }) => (Tier === 'Advanced' ? Name! : [])) : [],
  );
  for (const { Name, Type, Tier, Policies = [], DataType = 'text' } of parameters) {
    const key = Name!;
    if (key.endsWith(copySuffix)) continue;
    yield {
      key,
      environment: names.environmentOf(key),
      changedMs: null,
      secret: Type === 'SecureString',
      variables: null,
      stamps: async () => [],
      billing: {
        isAdopted: adopted?.has(key) ?? false,
        isAdvanced: Tier === 'Advanced',
        isTierFixed: Policies.length > 0 || DataType !== 'text',
        ...(sizes.has(key) && { bytesMax: sizes.get(key)! }),
      },
    };
  }
}

/** Decrypts nothing, because a ciphertext is at least as long as its value. A denied read leaves the sizes unknown. */
async function sizesOf(reader: ParameterReader, keys: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  for (const batch of batchesOf(keys, batchMax)) {
    const found = await reader.named(batch).catch(refusalOf);
    for (const { Name, Value = '' } of found instanceof TargetError ? [] : found) sizes.set(Name!, Buffer.byteLength(Value));
  }
  return sizes;
}
