import { expect, test } from '@jest/globals';

import { deriveKeyPair, hpkeOpen, hpkeSeal } from './hpke.ts';
import {
  decodeSealedValue,
  decodeSealingKey,
  encodeSealedValue,
  encodeSealingKey,
  namesKey,
  openSealedValue,
} from './sealed-value.ts';

const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
const pair = deriveKeyPair(hex('6db9df30aa07dd42ee5e8181afdb977e538f5e1fec8a06223f33f7013e525037'));
const publicKey = encodeSealingKey(1, pair.publicKey);
const place = { namespace: 'default', environment: 'shop/payments', variable: 'KEY' };
const seal = (value: string): string => encodeSealedValue(decodeSealingKey(publicKey)!, place, value);

function open(encoded: string, at = place): string | null {
  const sealed = decodeSealedValue(encoded);
  return sealed === null || !namesKey(sealed, pair.publicKey) ? null : openSealedValue(pair, at, sealed);
}

/** Each string with one other character, and each start of the string. */
function damaged(encoded: string): string[] {
  return Array.from(encoded, (character, at) => [
    encoded.slice(0, at),
    encoded.slice(0, at) + (character === 'A' ? 'B' : 'A') + encoded.slice(at + 1),
  ]).flat();
}

test('HPKE gives the results of the test vector in RFC 9180, A.1.1', () => {
  const ephemeral = deriveKeyPair(hex('7268600d403fce431561aef583ee1613527cff655c1343f29812e66706df3234'));
  const binding = { info: Buffer.from('Ode on a Grecian Urn'), aad: Buffer.from('Count-0') };
  const plaintext = 'Beauty is truth, truth beauty';
  const expected =
    '37fda3567bdbd628e88668c3c8d7e97d1d1253b6d4ea6d44c150f741f1bf4431' +
    'f938558b5d72f1a23810b4be2ab4f84331acc02fc97babc53a52ae8218a355a96d8770ac83d07bea87e13c512a';
  expect(hpkeSeal(pair.publicKey, binding, Buffer.from(plaintext), ephemeral).toString('hex')).toBe(expected);
  expect(hpkeOpen(pair, binding, hex(expected))?.toString()).toBe(plaintext);
});

test('HPKE refuses a public key whose shared secret is zero', () => {
  const none = new Uint8Array(0);
  expect(() => hpkeSeal(new Uint8Array(32), { info: none, aad: none }, none)).toThrow(/derivation/);
});

test.each(['', 'a', '\uFEFFÿ😀\r\n', 'x'.repeat(31), 'x'.repeat(32)])('the sealed value %j opens unchanged', (value) => {
  expect(open(seal(value))).toBe(value);
});

test('sealed values show neither that they are equal nor their exact length', () => {
  expect(seal('a')).not.toBe(seal('a'));
  expect(seal('a')).toHaveLength(seal('a'.repeat(31)).length);
});

test.each(Object.keys(place))('a sealed value does not open for another %s', (part) => {
  expect(open(seal('a'), { ...place, [part]: 'other' })).toBeNull();
});

test('no changed or shortened value opens, and no such key is accepted', () => {
  expect(damaged(seal('a')).filter((each) => open(each) !== null)).toEqual([]);
  expect(damaged(publicKey).filter((each) => decodeSealingKey(each) !== null)).toEqual([]);
});

test('a sealed value opens after an editor has folded it', () => {
  expect(open(seal('a').replaceAll(/.{40}/g, '$&\r\n  '))).toBe('a');
});
