import { resultOf } from '@env-cli/doctor';
import { expect, test } from '@jest/globals';

import { context, dns, identity, tls } from './client-checks.ts';
import type { Facts } from './facts.ts';

test.each([
  ['dns', 'dns-failed', 'context show'],
  ['tls-required', 'tls-failed', 'context show'],
  ['member-certificate-expired', 'tls-failed', 'cluster renew'],
  ['client-certificate', 'identity-ended', 'certs user'],
  ['other', 'address-unreachable', 'context show'],
])('the failed connection %s gives the finding %s, whatever its words are', (connection, id, command) => {
  const gap = { cause: 'unavailable', reason: '', message: 'DNS TLS', connection };
  const facts = {
    addresses: { value: [{ address: 'a:1', gap }] },
    identity: { gap },
    ownEnds: { certificate: new Date(0), ca: null },
    now: new Date(1),
  } as unknown as Facts;
  const findings = [context, dns, tls, identity].flatMap((check) => resultOf(check(facts)).findings);
  expect(findings).toContainEqual(expect.objectContaining({ id, next: expect.stringContaining(command) }));
});
