import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The names of the tags that contain the ownership stamp. Value and tags are written in one call, so there is no stamp of an earlier value. */
const tagNames: Readonly<Record<Exclude<StampField, 'before' | 'origin' | 'types'>, string>> = {
  cluster: 'env-cli-cluster',
  epoch: 'env-cli-epoch',
  mirror: 'env-cli-mirror',
  environment: 'env-cli-environment',
  revision: 'env-cli-revision',
  hash: 'env-cli-hash',
};
const originTag = 'env-cli-origin';
const typesTag = 'env-cli-types';
/** The variable in a key, because the name of the key loses its spelling. */
const variableTag = 'env-cli-variable';

/** Shows that env-cli deleted a secret. A deleted secret keeps its stamp, also if another program deleted it. */
const deletionTag = 'env-cli-deleted';

/** Maximum number of tags of a secret. */
export const secretTagsMax = 15;

export type Tags = Readonly<Record<string, string>>;

/**
 * The tags of a new value: its stamp, and the tags that other programs added to the key. The types, the origin and the variable get a tag only if there
 * is space below `countMax`.
 */
export function tagsOf(
  stamp: Stamp,
  variables: readonly string[],
  before: Tags = {},
  countMax = Infinity,
): Record<string, string> {
  const fields = stampFieldsOf(stamp);
  const tags = foreignTagsOf(before);
  for (const [field, name] of Object.entries(tagNames)) tags[name] = fields[field as keyof typeof tagNames];
  const hasSpace = () => Object.keys(tags).length < countMax;
  if (fields.types !== undefined && hasSpace()) tags[typesTag] = fields.types;
  if (stamp.origin !== undefined && hasSpace()) tags[originTag] = stamp.origin;
  // An adoption must not get lost. A leading zero records it without a tag, and earlier versions read the same epoch.
  else if (stamp.origin === 'adopted') tags[tagNames.epoch] = `0${fields.epoch}`;
  if (variables.length === 1 && hasSpace()) tags[variableTag] = variables[0]!;
  return tags;
}

/** The tags of a secret that env-cli deletes. Without space for another tag, a leading zero of the revision records the deletion. */
export function deletionTagsOf(stamp: Stamp, before: Tags | undefined): Tags {
  const tags = tagsOf(stamp, [], before, secretTagsMax);
  return {
    ...tags,
    ...(Object.keys(tags).length < secretTagsMax ? { [deletionTag]: 'true' } : { [tagNames.revision]: `0${stamp.revision}` }),
  };
}

export function showsDeletion(tags: Tags | undefined): boolean {
  return tags?.[deletionTag] !== undefined || /^0\d/.test(tags?.[tagNames.revision] ?? '');
}

/** The tags of other programs. */
export function foreignTagsOf(tags: Tags | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(tags ?? {}).filter(([name]) => !name.startsWith('env-cli-')));
}

/** Why a secret has no space for a stamp, as a phrase after its name; null if it has. */
export function secretTagsProblem(tags: Tags | undefined): string | null {
  const count = Object.keys(foreignTagsOf(tags)).length + Object.keys(tagNames).length;
  if (count <= secretTagsMax) return null;
  return `would have ${count} tags, and Key Vault accepts at most ${secretTagsMax}: remove tags of other programs`;
}

/** Reads the tags of {@link tagsOf}. Incomplete or edited tags contain no stamp. */
export function stampOf(tags: Tags | undefined): Stamp | null {
  const stamps = stampsOf((field) => {
    if (field === 'origin') return tags?.[originTag] ?? (/^0\d/.test(tags?.[tagNames.epoch] ?? '') ? 'adopted' : '');
    if (field === 'types') return tags?.[typesTag] ?? '';
    return field === 'before' ? '' : (tags?.[tagNames[field]] ?? '');
  });
  return stamps.at(-1) ?? null;
}

/** The variable that a mirror has recorded; null if there is none. */
export function taggedVariableOf(tags: Tags | undefined): string | null {
  return tags?.[variableTag] ?? null;
}

/** Whether the tags name this mirror, even if the stamp is incomplete. */
export function marks(tags: Tags | undefined, { clusterId, mirror }: StampOwner): boolean {
  return tags?.[tagNames.cluster] === clusterId && tags[tagNames.mirror] === mirror;
}
