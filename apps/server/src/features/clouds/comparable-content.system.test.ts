import { encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { comparableContentOf, digestOf } from './comparable-content.ts';

const context = { owner: { clusterId: 'c', mirror: 'manual' }, hash: () => 'f'.repeat(64), epoch: 1 };

test('content that the leader keeps contains no value, also not as a hash that others can calculate', () => {
  const value = encodeUtf8('hunter2');
  const variables = [{ name: 'A', value, secret: true, key: 'k/A' }];
  const kept = comparableContentOf({ objects: [], variables, unreadableKeys: ['k/B'] }, context);
  expect(kept).toEqual({
    variables: [{ name: 'A', secret: true, digest: digestOf(value) }],
    unreadableKeys: ['k/B'],
    version: 'f'.repeat(32),
    itemCount: 2,
  });
  expect(digestOf(value)).not.toBe(digestOf(encodeUtf8('hunter3')));
  expect(JSON.stringify(kept)).not.toContain('hunter2');
});
