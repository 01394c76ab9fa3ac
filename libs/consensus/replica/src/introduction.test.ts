import { expect, test } from '@jest/globals';

import { introductionOf, isProven } from './introduction.ts';

const firstEntry = new Uint8Array(200).fill(5);
const hello = { memberId: 4, diskId: new Uint8Array(16).fill(4), toMemberId: 3, startNonce: 7 };
const address = '10.0.0.4:7381';

test('a member with the first entry can prove that it was added', () => {
  expect(isProven(firstEntry, hello, introductionOf(firstEntry, hello, address))).toBe(true);
});

test.each([
  ['with another first entry', new Uint8Array(200).fill(6), hello, address],
  ['with another member id', firstEntry, { ...hello, memberId: 5 }, address],
  ['with another disk', firstEntry, { ...hello, diskId: new Uint8Array(16).fill(5) }, address],
  ['for another member', firstEntry, { ...hello, toMemberId: 2 }, address],
  ['by another process', firstEntry, { ...hello, startNonce: 8 }, address],
  ['with another address', firstEntry, hello, '10.0.0.5:7381'],
])('a proof that was made %s is invalid', (_how, otherFirstEntry, otherHello, otherAddress) => {
  const { proof } = introductionOf(otherFirstEntry, otherHello, otherAddress);
  expect(isProven(firstEntry, hello, { address, proof })).toBe(false);
});

test.each([0, 31, 33])('a proof of %i bytes is invalid', (length) => {
  const proof = new Uint8Array(length);
  proof.set(introductionOf(firstEntry, hello, address).proof.subarray(0, length));
  expect(isProven(firstEntry, hello, { address, proof })).toBe(false);
});
