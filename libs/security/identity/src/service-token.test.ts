import { expect, test } from '@jest/globals';

import {
  createServiceToken,
  isSecretOf,
  isServiceToken,
  parseServiceToken,
  secretHashOf,
  serviceTokenPattern,
} from './service-token.ts';

test('a service token has one fixed form, and its parts can be read back', () => {
  for (let at = 0; at < 100; at++) {
    const { text, id, secret } = createServiceToken();
    expect(text).toMatch(serviceTokenPattern);
    expect(text.length).toBe(67);
    expect(parseServiceToken(text)).toEqual({ id, secret });
  }
});

test('a service token with a typing error is refused without a lookup', () => {
  const { text } = createServiceToken();
  for (let at = 'envcli_'.length; at < text.length; at++) {
    const other = text[at] === 'x' ? 'y' : 'x';
    expect(parseServiceToken(`${text.slice(0, at)}${other}${text.slice(at + 1)}`)).toBeNull();
  }
  expect(parseServiceToken(text.slice(0, -1))).toBeNull();
  expect(isServiceToken('eyJhbGciOi')).toBe(false);
});

test('only the right secret belongs to a stored hash', () => {
  const [one, two] = [createServiceToken(), createServiceToken()];
  expect(isSecretOf(one, secretHashOf(one))).toBe(true);
  expect(isSecretOf(two, secretHashOf(one))).toBe(false);
  expect(isSecretOf(one, new Uint8Array())).toBe(false);
});
