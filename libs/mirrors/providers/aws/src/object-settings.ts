/** The settings that a new parameter or secret can share with existing ones. */
import type { StoredObject } from '@env-cli/outbox';
import { reusableTagsOf, tagsIn } from '@env-cli/provider-common';

import type { AwsTarget } from './aws-target.ts';
import type { FoundTags, Tag } from './stamp-tags.ts';
import { tagRules } from './target-options.ts';

export function newTagsOf({ optionValues }: AwsTarget): Tag[] {
  return Object.entries(tagsIn(optionValues['tags']!)).map(([Key, Value]) => ({ Key, Value }));
}

export function settingsOf(tags: FoundTags, keyId = ''): Awaited<ReturnType<Required<StoredObject>['settings']>> {
  return {
    tags: reusableTagsOf(Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value])), tagRules),
    kmsKeyId: keyId.includes('alias/aws/') ? '' : keyId,
  };
}
