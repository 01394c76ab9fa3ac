import type { ObservedKey, Stamp, StampOwner } from '@env-cli/mirroring';
import { changedMeanwhile, type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The names of the tags that contain the ownership stamp. */
export const tagNames = {
  cluster: 'env-cli:cluster',
  epoch: 'env-cli:epoch',
  mirror: 'env-cli:mirror',
  environment: 'env-cli:environment',
  revision: 'env-cli:revision',
  hash: 'env-cli:hash',
  before: 'env-cli:before',
  origin: 'env-cli:origin',
  state: 'env-cli:state',
  types: 'env-cli:types',
} as const;

/** Maximum number of tags of a parameter or secret. Those that start with `aws:` do not count. */
export const tagsMax = 50;
/** The tag with the types is optional. */
export const neededTagCount = Object.keys(tagNames).length - 1;

/** A tag in the format of both stores. */
export interface Tag {
  readonly Key: string;
  readonly Value: string;
}

/** Tags in a response of AWS. */
export type FoundTags = readonly { readonly Key?: string | undefined; readonly Value?: string | undefined }[];

/** The content of the tags. */
export interface TagReading {
  /** The stamp of the previous value and the stamp of the latest write. Empty: no mirror owns the key. */
  readonly stamps: readonly Stamp[];
  /** Whether this mirror deleted the key. */
  readonly deleting: boolean;
}

/**
 * Creates the tags for a new value. An update cannot contain tags, so the tags are written first and also contain the stamp of
 * the old value. After a crash, the mirror recognises both values as its own.
 */
export function tagsOf(stamp: Stamp, before: Stamp | null, existing: FoundTags = []): Tag[] {
  const { types, ...needed } = stampFieldsOf(stamp, before);
  const hasSpace = otherTagCountOf(existing) + neededTagCount < tagsMax;
  const fields = Object.entries({ ...needed, ...(types && hasSpace && { types }) }) as [StampField, string][];
  return [...fields.map(([field, value]) => ({ Key: tagNames[field], Value: value })), writtenTag];
}

/** Number of tags beside the stamp that count for {@link tagsMax}. */
export function otherTagCountOf(tags: FoundTags): number {
  const own: readonly string[] = Object.values(tagNames);
  return tags.filter(({ Key = '' }) => !Key.startsWith('aws:') && !own.includes(Key)).length;
}

/** Part of every new stamp. */
export const writtenTag: Tag = { Key: tagNames.state, Value: 'written' };

/** Marks a parameter of the advanced tier. AWS rejects the standard tier for such a parameter. */
export const advancedTag: Tag = { Key: 'env-cli:tier', Value: 'Advanced' };

/** Added before a deletion that can be undone, so that the deletion does not count as a change by another program. */
export const deletingTag: Tag = { Key: tagNames.state, Value: 'deleting' };

/** Reads the tags of {@link tagsOf}. Incomplete or edited tags contain no stamp. */
export function readTags(tags: FoundTags): TagReading {
  const byName = new Map(tags.map(({ Key, Value }) => [Key ?? '', Value ?? '']));
  const valueOf = (name: keyof typeof tagNames) => byName.get(tagNames[name]) ?? '';
  return { stamps: stampsOf(valueOf), deleting: valueOf('state') === deletingTag.Value };
}

/** Whether the tags name this mirror, even if the stamp is incomplete. */
export function marks(tags: FoundTags, { clusterId, mirror }: StampOwner): boolean {
  const has = (key: string, value: string) => tags.some(({ Key, Value }) => Key === key && Value === value);
  return has(tagNames.cluster, clusterId) && has(tagNames.mirror, mirror);
}

/** Throws a `conflict` if the tags no longer have the stamp that was found. */
export function checkStamp(tags: FoundTags, found: ObservedKey): void {
  const [now, before] = [readTags(tags).stamps.at(-1), found.stamps.at(-1)];
  const fields = ['clusterId', 'epoch', 'mirror', 'environment', 'revision', 'valueHash'] as const;
  if (fields.some((field) => now?.[field] !== before?.[field])) throw changedMeanwhile(found.key);
}

/** The tags that a release removes. Throws a `conflict` if they contain another stamp than the one that was found. */
export function releasedTagNames(tags: FoundTags, found: ObservedKey): string[] {
  if (readTags(tags).stamps.length > 0) checkStamp(tags, found);
  return [...Object.values(tagNames), advancedTag.Key].filter((name) => tags.some(({ Key }) => Key === name));
}
