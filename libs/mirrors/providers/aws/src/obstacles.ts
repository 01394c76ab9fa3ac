/** The reasons why a mirror leaves a parameter or a secret alone. */
import type { SecretListEntry } from '@aws-sdk/client-secrets-manager';
import type { ObservedKey } from '@env-cli/mirroring';
import { type StoredObject, TargetDenial, type TargetError } from '@env-cli/outbox';
import { managerOfTags } from '@env-cli/provider-common';

import { type FoundTags, neededTagCount, otherTagCountOf, tagsMax } from './stamp-tags.ts';

type Managed = Pick<ObservedKey, 'manager'>;
type Obstacle = Awaited<ReturnType<NonNullable<StoredObject['obstacle']>>>;

export function managerInTags(tags: FoundTags): Managed {
  const manager = managerOfTags(Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value])));
  return manager === undefined ? {} : { manager };
}

/** `region` is the region in which the secret was found. */
export function managerOfSecret(secret: SecretListEntry, region: string): Managed {
  const name = writerOf(secret, region);
  return name === null ? managerInTags(secret.Tags ?? []) : { manager: { name, writesValue: true } };
}

function writerOf({ OwningService = '', RotationEnabled, PrimaryRegion = '' }: SecretListEntry, region: string): string | null {
  if (OwningService !== '') return `the AWS service ${OwningService}`;
  if (PrimaryRegion !== '' && PrimaryRegion !== region) return `the replication from ${PrimaryRegion}`;
  return RotationEnabled === true ? 'the rotation of Secrets Manager' : null;
}

export function obstacleOf(tags: FoundTags, { manager }: Managed): Obstacle {
  const used = otherTagCountOf(tags);
  if (used + neededTagCount > tagsMax)
    return { problem: `has ${used} of at most ${tagsMax} tags, and a stamp needs ${neededTagCount}` };
  return manager === undefined ? null : { manager };
}

export function unreadableProblem(refusal: TargetError): string {
  return refusal instanceof TargetDenial
    ? `cannot be read without the permission ${refusal.permission}`
    : `cannot be read (${refusal.message})`;
}

/** Another owner's object that the mirror cannot read. No real hash is equal to its hash, so it blocks only its own variables. */
export function unreadableKey(key: string, refusal: TargetError): ObservedKey {
  return { key, stamps: [], landed: true, valueHash: 'unreadable', version: '', remark: `it ${unreadableProblem(refusal)}` };
}
