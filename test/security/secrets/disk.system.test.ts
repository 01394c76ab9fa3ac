import { describe, expect, test } from '@jest/globals';

import { encryptedSecretsTest } from './leak-search.ts';
import { PlantedSecrets } from './planted.ts';

describe('200 secrets that were used in every possible way', () => {
  encryptedSecretsTest('log');
});

const around = (bytes: Buffer): Buffer => Buffer.concat([Buffer.alloc(1000, 'a'), bytes, Buffer.alloc(1000, 'b')]);

test('the search finds a string in every encoding', () => {
  const planted = new PlantedSecrets('forms', 3);
  const text = Buffer.from(planted.values[1]!);
  const base64 = [0, 1, 2].map((offset) =>
    Buffer.from(Buffer.concat([Buffer.alloc(offset, 'q'), text, Buffer.from('tail')]).toString('base64')),
  );
  for (const form of [text, Buffer.from(text.toString('hex')), Buffer.from(String(text), 'utf16le'), ...base64])
    expect([...planted.in(around(form))]).toEqual([String(text)]);
  expect(planted.in(around(Buffer.from('nothing'))).size).toBe(0);
});
