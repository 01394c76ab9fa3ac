import type { MirrorDefinition } from '@env-cli/mirroring';
import type { StoredObject } from '@env-cli/outbox';
import { expect, test } from '@jest/globals';

import { settingsNotesOf } from './common-settings.ts';

async function* objects(): AsyncGenerator<StoredObject> {
  yield {
    key: 'shop/A',
    environment: 'shop',
    changedMs: null,
    secret: true,
    variables: null,
    stamps: async () => [],
    settings: async () => ({ tags: { team: 'shop' }, kmsKeyId: 'alias/shop' }),
  };
}

test('the plan of an adoption proposes the tags and the key that all objects have', async () => {
  const definition = { options: [] } as unknown as MirrorDefinition;
  expect(await settingsNotesOf(definition, new Set(['shop/A']), objects())).toEqual([
    expect.stringContaining('with --tag team=shop --kms-key-id alias/shop.'),
  ]);
});
