import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The names of the tags that contain the ownership stamp. Value and tags are written in one call, so there is no stamp of an earlier value. */
const tagNames: Readonly<Record<Exclude<StampField, 'before'>, string>> = {
  cluster: 'env-cli-cluster',
  epoch: 'env-cli-epoch',
  mirror: 'env-cli-mirror',
  environment: 'env-cli-environment',
  revision: 'env-cli-revision',
  hash: 'env-cli-hash',
};
/** The variable in a key, because the name of the key loses its spelling. */
const variableTag = 'env-cli-variable';

/** Shows that env-cli deleted a secret. A deleted secret keeps its stamp, also if another program deleted it. */
export const deletionTag = 'env-cli-deleted';

export type Tags = Readonly<Record<string, string>>;

/** The tags of a new value: its stamp, and the tags that other programs added to the key. */
export function tagsOf(stamp: Stamp, variables: readonly string[], before: Tags = {}): Record<string, string> {
  const fields = stampFieldsOf(stamp);
  const others = Object.entries(before).filter(([name]) => !name.startsWith('env-cli-'));
  const own = Object.entries(tagNames).map(([field, name]) => [name, fields[field as StampField]]);
  const variable = variables.length === 1 ? [[variableTag, variables[0]!]] : [];
  return Object.fromEntries([...others, ...own, ...variable]);
}

/** Reads the tags of {@link tagsOf}. Incomplete or edited tags contain no stamp. */
export function stampOf(tags: Tags | undefined): Stamp | null {
  return stampsOf((field) => (field === 'before' ? '' : (tags?.[tagNames[field]] ?? ''))).at(-1) ?? null;
}

/** Whether the tags name this mirror, even if the stamp is incomplete. */
export function marks(tags: Tags | undefined, { clusterId, mirror }: StampOwner): boolean {
  return tags?.[tagNames.cluster] === clusterId && tags[tagNames.mirror] === mirror;
}
