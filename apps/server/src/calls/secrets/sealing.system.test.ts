import { createSecretKey, randomBytes } from 'node:crypto';

import { builtInCipher, cipherNames, openValue, sealValue, unwrapKey, wrapKey } from '@env-cli/encryption';
import { ByteWriter } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import { loadCipher } from './fast-cipher.ts';

const key = createSecretKey(randomBytes(32));
const place = { namespace: 'default', environment: 'payments/prod', variable: 'KEY' };
const text = new TextEncoder().encode('sk_live_öäü');

const ciphers = await Promise.all(cipherNames.map((name) => loadCipher(name, key)));

describe.each(ciphers)('a value that is encrypted with $name', (cipher) => {
  test.each([0, 1, 15, 16, 17, 1024, 1025, 262_144])(
    'a value of %i bytes is equal after encryption and decryption, and OpenSSL returns the same ciphertext',
    (bytes) => {
      const random = new Uint8Array(randomBytes(bytes));
      const sealed = sealValue(cipher, 7, place, random);
      expect(sealed).toMatchObject({ kind: 'sealed', keyId: 7, plainLengthBytes: bytes });
      expect(sealed.bytes.length).toBe(bytes + 16);
      expect(Buffer.compare(openValue(cipher, place, sealed)!, random)).toBe(0);
      const [own, expected] = [cipher, builtInCipher(cipher.name, key)].map((each) => each.encrypt(sealed.nonce, text, random));
      expect(Buffer.compare(own!, expected!)).toBe(0);
    },
  );

  const otherPlace = [
    ['namespace', { ...place, namespace: 'other' }],
    ['environment', { ...place, environment: 'payments/test' }],
    ['variable', { ...place, variable: 'OTHER' }],
    ['split of the same letters', { ...place, environment: 'payments/pro', variable: 'dKEY' }],
  ] as const;
  test.each(otherPlace)('a value does not decrypt for another %s', (_what, other) => {
    expect(openValue(cipher, other, sealValue(cipher, 1, place, text))).toBeNull();
  });

  test('a value does not decrypt with another key', async () => {
    expect(
      openValue(await loadCipher(cipher.name, createSecretKey(randomBytes(32))), place, sealValue(cipher, 1, place, text)),
    ).toBeNull();
  });

  test('a value does not decrypt after any of its bits was changed', () => {
    const sealed = sealValue(cipher, 1, place, text);
    for (let bit = 0; bit < sealed.bytes.length * 8; bit++) {
      const bytes = sealed.bytes.slice();
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      expect(openValue(cipher, place, { ...sealed, bytes })).toBeNull();
    }
    expect(openValue(cipher, place, { ...sealed, bytes: sealed.bytes.subarray(0, 15) })).toBeNull();
    expect(openValue(cipher, place, { ...sealed, nonce: new Uint8Array(12) })).toBeNull();
  });

  test('results stay intact while other keys and environments are used in turn', async () => {
    const keys = [key, createSecretKey(randomBytes(32))];
    const both = [cipher, await loadCipher(cipher.name, keys[1]!)];
    const cases = Array.from({ length: 400 }, (_, n) => {
      const own = { namespace: `n${n % 3}`, environment: 'e'.repeat(1 + (n % 5) * 300), variable: `V${n}` };
      const plain = new Uint8Array(randomBytes(n));
      return { own, plain, sealed: sealValue(both[n % 2]!, 1, own, plain) };
    });
    const opened = cases.map(({ own, sealed }, n) => openValue(both[n % 2]!, own, sealed)!);
    for (const [n, { own, plain, sealed }] of cases.entries()) {
      const data = new ByteWriter().text('env-cli value').text(own.namespace).text(own.environment).text(own.variable).take();
      expect(Buffer.compare(builtInCipher(cipher.name, keys[n % 2]!).decrypt(sealed.nonce, data, sealed.bytes)!, plain)).toBe(0);
      expect(Buffer.compare(opened[n]!, plain)).toBe(0);
    }
  });

  test('each encryption uses a new nonce', () => {
    const values = Array.from({ length: 10_000 }, () => sealValue(cipher, 1, place, text));
    expect(new Set(values.map(({ nonce }) => nonce.join())).size).toBe(10_000);
  });
});

test('a wrapped key can be unwrapped only with its master key and for its purpose', () => {
  const inner = randomBytes(32);
  const wrapped = wrapKey(key, 'data key 1', inner);
  expect(unwrapKey(key, 'data key 1', wrapped)).toEqual(inner);
  expect(unwrapKey(key, 'data key 2', wrapped)).toBeNull();
  expect(unwrapKey(createSecretKey(randomBytes(32)), 'data key 1', wrapped)).toBeNull();
  expect(unwrapKey(key, 'data key 1', wrapped.subarray(1))).toBeNull();
});
