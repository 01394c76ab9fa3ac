import type { ConfigurationSetting } from '@azure/app-configuration';
import type { StoredObject } from '@env-cli/outbox';
import { managerOfTags, reusableTagsOf, storedValueOf } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { noLabel, SettingNames } from './setting-names.ts';
import { foreignTagsOf, stampOf } from './stamp-tags.ts';
import { tagRules } from './target-options.ts';

export const referenceMediaType = 'application/vnd.microsoft.appconfig.keyvaultref+json';
/** The tag with the hash of the secret to which a key-value refers. */
export const secretTag = 'env-cli-secret';

/** A key-value has at most 10 KiB with all its attributes. A stamp with long names needs 1 KiB of them. */
const unstampedBytesMax = 9 * 1_024;

/** A key-value of any program. */
export function objectOf(
  target: AppConfigurationTarget,
  clusterId: string,
  setting: ConfigurationSetting,
  withValues: boolean,
): StoredObject {
  const { label, value, contentType, tags, lastModified } = setting;
  // The quotes keep this label apart from the same key without a label.
  const key = SettingNames.nameOf(label === noLabel ? `"${label}"` : (label ?? noLabel), setting.key);
  const stamp = stampOf(tags);
  const problem = problemOf(setting);
  const variable = contentType?.startsWith(referenceMediaType) ? target.names.variableOf(key) : null;
  // The hashes of another cluster have another key.
  const valueHash = stamp?.clusterId === clusterId ? (tags?.[secretTag] ?? null) : null;
  return {
    key,
    environment: label === noLabel ? null : (label ?? noLabel),
    changedMs: lastModified?.getTime() ?? null,
    secret: false,
    ...(problem === null
      ? storedValueOf(target, key, withValues ? encodeUtf8(value ?? '') : null)
      : { variables: null, problem }),
    ...(variable === null ? {} : { reference: { variable, valueHash } }),
    stamps: async () => (stamp === null ? [] : [stamp]),
    settings: async () => ({ tags: reusableTagsOf(tags, tagRules), kmsKeyId: '' }),
    obstacle: async () => {
      const obstacle = stampProblemOf(target, setting);
      if (obstacle !== null) return { problem: obstacle };
      const manager = managerOfTags(tags);
      return manager === undefined ? null : { manager };
    },
  };
}

/** Why a key-value is no variable; null if it is one. */
function problemOf({ key, label, contentType = '' }: ConfigurationSetting): string | null {
  if (contentType.startsWith(referenceMediaType)) return 'is a reference to Key Vault';
  if (contentType.includes('/mime-profiles/snapshot-ref')) return 'is a reference to a snapshot';
  if (key.startsWith('.appconfig.featureflag/')) return 'is a feature flag';
  return label === noLabel ? `has the label ${noLabel}, which stands for key-values without a label` : null;
}

/** Why a mirror cannot add its stamp to a key-value; null if it can. */
function stampProblemOf({ names }: AppConfigurationTarget, setting: ConfigurationSetting): string | null {
  const { key, label = '', value, contentType, description, tags, isReadOnly } = setting;
  if (isReadOnly) return 'is locked';
  const labelProblem = names.problem(label);
  if (labelProblem !== null) return `cannot be written: ${labelProblem}`;
  const parts = [key, label, value, contentType, description, ...Object.entries(foreignTagsOf(tags)).flat()];
  return encodeUtf8(parts.join('')).length > unstampedBytesMax ? 'has no space for the tags of a mirror in its 10 KiB' : null;
}
