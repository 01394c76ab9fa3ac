import { X509Certificate } from 'node:crypto';

import { expect, test } from '@jest/globals';

import { createAuthority, renewAuthority } from './authority.ts';
import { issue, needsRenewal } from './certificate.ts';

test('a renewed CA and its predecessor accept the certificates of each other', async () => {
  const old = await createAuthority();
  const renewed = await renewAuthority(old);
  expect(renewed.certificate).not.toBe(old.certificate);
  for (const [signing, trusted] of [
    [old, renewed],
    [renewed, old],
  ] as const) {
    const certificate = new X509Certificate((await issue(signing, { user: 'alice' }, 1)).certificate);
    const authority = new X509Certificate(trusted.certificate);
    expect([certificate.checkIssued(authority), certificate.verify(authority.publicKey)]).toEqual([true, true]);
  }
});

test('a certificate needs a renewal after two thirds of its lifetime, or if it is damaged', async () => {
  const { certificate } = await issue(await createAuthority(), { memberId: 1, hosts: [] }, 90);
  expect([0, 59, 61, 91].map((days) => needsRenewal(certificate, Date.now() + days * 86_400_000))).toEqual([
    false,
    false,
    true,
    true,
  ]);
  expect(needsRenewal(certificate.slice(0, 100), Date.now())).toBe(true);
});
