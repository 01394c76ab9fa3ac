import { expect, test } from '@jest/globals';

import { formatStoreUrl, parseStoreUrl } from './store-url.ts';

test.each([
  ['gs://bucket', { bucket: 'bucket', path: [] }],
  ['azblob://account/container/a/b', { bucket: 'account/container', path: ['a', 'b'] }],
  ['s3://bucket/a?endpoint=http://[::1]:9000&region=auto', { endpoint: 'http://[::1]:9000', region: 'auto' }],
])('the URL %s names a store, and is printed unchanged', (text, parts) => {
  expect(parseStoreUrl(text)).toMatchObject(parts);
  expect(formatStoreUrl(parseStoreUrl(text)!)).toBe(text);
});

test.each([
  's3://key:secret@bucket/a',
  's3://key:se/cret@bucket/a',
  's3://bucket?endpoint=https://key:secret@host',
  's3://bucket?endpoint=https://host?token=secret',
  's3://bucket?endpoint=',
  's3://bucket?region=a&region=b',
  's3://bucket/a/../b',
  'azblob://account',
  'azblob://account/container?sig=secret',
  'azblob://account/container?endpoint=http://host',
  'gs://bucket?endpoint=http://host',
  'gs://bucket?region=a',
  'https://bucket/a',
])('the URL %s is refused', (text) => {
  expect(parseStoreUrl(text)).toBeNull();
});
