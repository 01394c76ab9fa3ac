import type { MirrorDefinition } from '@env-cli/mirroring';
import { type StoredObject, TargetDenial } from '@env-cli/outbox';
import { optionOf } from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';

import { isAdoptable } from './store-layout.ts';

/** Maximum number of objects that are compared. Each one can cost a call. */
const comparedMax = 200;

/** Proposes the tags and the KMS key that the objects with these keys agree on, unless the mirror has its own. */
export async function settingsNotesOf(
  definition: MirrorDefinition,
  keys: ReadonlySet<string>,
  objects: AsyncIterable<StoredObject>,
): Promise<readonly string[]> {
  // Undefined until an object has been compared.
  let tags: readonly string[] | undefined = optionOf(definition)('tags') === '' ? undefined : [];
  let kmsKeyId = optionOf(definition)('kms_key_id') === '' ? undefined : '';
  let count = 0;
  for await (const object of objects) {
    if (!keys.has(object.key)) continue;
    if (++count > comparedMax || (tags?.length === 0 && kmsKeyId === '')) break;
    if (tags?.length === 0 && !object.secret) continue;
    const settings = await object.settings?.().catch(unlessDenied);
    if (settings === undefined) return [];
    if (!(await isAdoptable(object, definition.adoption?.managed ?? false))) continue;
    const pairs = Object.entries(settings.tags).map((pair) => pair.join('='));
    tags = (tags ?? pairs).filter((pair) => pairs.includes(pair));
    if (object.secret) kmsKeyId = (kmsKeyId ?? settings.kmsKeyId) === settings.kmsKeyId ? settings.kmsKeyId : '';
  }
  const words = [...(tags ?? []).toSorted().flatMap((pair) => ['--tag', pair]), ...(kmsKeyId ? ['--kms-key-id', kmsKeyId] : [])];
  const subject = count > comparedMax ? `The first ${comparedMax}` : 'All';
  return words.length === 0
    ? []
    : [`${subject} objects have settings that new ones get only with ${words.map(shellWord).join(' ')}.`];
}

/** An adoption does not depend on the proposal. */
function unlessDenied(error: unknown): undefined {
  if (!(error instanceof TargetDenial)) throw error;
}
