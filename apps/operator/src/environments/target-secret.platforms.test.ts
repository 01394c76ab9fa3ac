import { expect, test } from '@jest/globals';

import { type Secret, targetOf } from './target-secret.ts';

const saltOf = (secret: Secret | null): string => targetOf(secret, { name: 'web', owner: 'web' }).salt;

test('a Secret keeps its salt, and each new Secret gets a random one', () => {
  const metadata = { namespace: 'shop', name: 'web', uid: 'u', resourceVersion: '7', creationTimestamp: '2026-01-01T00:00:00Z' };
  expect(saltOf({ metadata: { ...metadata, annotations: { 'env-cli.io/hash-salt': 'kept' } } })).toBe('kept');
  expect(saltOf({ metadata })).toMatch(/^[0-9a-f]{32}$/);
  expect(saltOf(null)).not.toBe(saltOf(null));
});
