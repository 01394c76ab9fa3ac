import type { Manager } from '@env-cli/mirroring';
import type { ObjectsRequest, ReadCalls, StoredObject } from '@env-cli/outbox';
import { managerOfTags, reusableTagsOf, storedValueOf } from '@env-cli/provider-common';

import type { GoogleTarget } from './google-target.ts';
import { labelsProblem, type Problem, problemOf } from './obstacles.ts';
import { billedSecrets } from './secret-billing.ts';
import { isRemoved } from './secret-removal.ts';
import { foreignMarksOf, readAnnotation } from './secret-stamp.ts';
import { keyOf, type Secret, type Secrets } from './secrets.ts';
import { labelRules } from './target-options.ts';

/** All annotations of a secret have less than 16 KiB (Secret.annotations in resources.proto). This leaves 2 KiB for a stamp. */
const foreignAnnotationBytesMax = 14_336;
const stampLabelCount = 2;

const withoutValue = {
  none: { problem: 'has no version' },
  disabled: { problem: 'has a newest version that is disabled', isDisabled: true },
  destroyed: { problem: 'has a newest version that is destroyed' },
} as const;

/** The secrets below a prefix, also those of other programs. */
export async function* storedSecrets(
  secrets: Secrets,
  target: GoogleTarget,
  { environment, withValues, keys, billing }: ObjectsRequest,
  calls: ReadCalls,
): AsyncGenerator<StoredObject> {
  if (billing !== undefined) {
    yield* billedSecrets(secrets, target, billing, calls);
    return;
  }
  const { names } = target;
  const part = environment === null ? null : names.environmentPart(names.key(environment, 'x'));
  const valueOf = async (key: string, variable: string | null) => {
    const newest = await secrets.newest(key, calls).catch(problemOf);
    if ('problem' in newest) return newest;
    return newest.kind === 'value' ? storedValueOf(target, key, newest.bytes, variable) : withoutValue[newest.kind];
  };
  const found: AsyncIterable<Secret & Partial<Problem>> =
    keys === undefined ? secrets.listed(calls, '') : named(secrets, keys, calls);
  for await (const { problem, ...secret } of found) {
    const key = keyOf(secret);
    if (part !== null && names.environmentPart(key) !== part) continue;
    // A person can have enabled a removed secret again.
    if (isRemoved(secret) && !(await secrets.versions.isEnabled(secrets.nameOf(key), key, calls))) continue;
    const { stamps, variable } = readAnnotation(secret);
    if (part === '' && (stamps.at(-1)?.environment ?? environment) !== environment) continue;
    yield {
      key,
      environment: stamps.at(-1)?.environment ?? names.environmentOf(key),
      changedMs: null,
      secret: true,
      variables: null,
      ...(problem === undefined ? withValues && (await valueOf(key, variable)) : { problem }),
      stamps: async () => stamps,
      settings: async () => ({ tags: reusableTagsOf(secret.labels, labelRules), kmsKeyId: '' }),
      obstacle: async () => obstacleOf(secret),
    };
  }
}

/** The other system that manages a secret; undefined if there is none. */
export function managerOf({ rotation, labels, annotations }: Secret): Manager | undefined {
  if (rotation?.nextRotationTime != null || rotation?.managedRotationStatus?.state === 'ACTIVE')
    return { name: 'a rotation', writesValue: true };
  return managerOfTags({ ...labels, ...annotations });
}

async function* named(secrets: Secrets, keys: readonly string[], calls: ReadCalls): AsyncGenerator<Secret & Partial<Problem>> {
  for (const name of keys) {
    const secret = await secrets.get(name, calls).catch(problemOf);
    if (secret !== null) yield { ...secret, name };
  }
}

function obstacleOf(secret: Secret): Problem | { readonly manager: Manager } | null {
  const { labels, annotations } = foreignMarksOf(secret);
  if (Buffer.byteLength(Object.entries(annotations).flat().join('')) > foreignAnnotationBytesMax)
    return { problem: 'has no space for the annotation of a mirror' };
  const manager = managerOf(secret);
  return labelsProblem(labels, stampLabelCount) ?? (manager === undefined ? null : { manager });
}
