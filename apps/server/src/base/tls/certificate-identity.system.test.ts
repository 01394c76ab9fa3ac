import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestAuthority } from '../../testing/certificates.ts';
import { certificatesIn } from './certificate-chain.ts';
import { type Authorities, type CertificateIdentity, identityIn } from './certificate-identity.ts';

const folder = useFolder();
const [member, alice] = ['URI:env-cli://member/2', 'URI:env-cli://principal/alice'];
const [web, foreign] = ['URI:spiffe://shop.example/web', 'URI:spiffe://bank.example/web'];
const certificateOf = (authority: TestAuthority): X509Certificate => certificatesIn(readFileSync(authority.caFile))[0]!;
const cas = {} as Record<'members' | 'clients' | 'shop' | 'bank', TestAuthority>;
let authorities: Authorities;

beforeAll(() => {
  for (const name of ['members', 'clients', 'shop', 'bank'] as const) cas[name] = new TestAuthority(folder, name);
  authorities = {
    members: [certificateOf(cas.members)],
    clients: [certificateOf(cas.clients)],
    domains: new Map([
      ['shop.example', [certificateOf(cas.shop)]],
      ['bank.example', [certificateOf(cas.bank)]],
    ]),
  };
});

/** What a certificate with these names proves, whose common name is `bob`. */
function provedBy(by: TestAuthority, names: string, more: readonly string[] = []): CertificateIdentity {
  const certificate = new X509Certificate(readFileSync(by.issue('bob', names, 90, more).certFile));
  return identityIn({ subjectaltname: certificate.subjectAltName, subject: { CN: 'bob' } }, [certificate], authorities);
}

test.each([
  ['members', member, { principal: 'member 2', memberId: 2, unprovenName: null }],
  ['clients', alice, { principal: 'alice', memberId: null, unprovenName: null }],
  ['clients', 'DNS:web', { principal: 'bob', memberId: null, unprovenName: null }],
  ['clients', web, { principal: 'bob', memberId: null, unprovenName: null }],
  ['shop', web, { principal: 'spiffe://shop.example/web', memberId: null, unprovenName: null }],
  // Names that this CA may not sign.
  ['members', alice, { principal: null, memberId: null, unprovenName: 'alice' }],
  ['clients', member, { principal: null, memberId: null, unprovenName: 'member 2' }],
  ['shop', member, { principal: null, memberId: null, unprovenName: 'member 2' }],
  ['shop', alice, { principal: null, memberId: null, unprovenName: 'alice' }],
  ['shop', foreign, { principal: null, memberId: null, unprovenName: 'spiffe://bank.example/web' }],
  ['shop', `${web},${alice}`, { principal: null, memberId: null, unprovenName: 'alice' }],
] as const)('a certificate of the CA "%s" with %s proves only a name for which this CA vouches', (by, names, proved) => {
  const identity = provedBy(cas[by], names);
  expect(identity).toMatchObject({ hasCertificate: true, ...proved });
  expect(identity.trustedUntilMs).toBe(identity.endMs);
});

test('a CA of a trust domain cannot act as a workload', () => {
  expect(provedBy(cas.shop, web, ['basicConstraints=critical,CA:true']).principal).toBeNull();
});

test('an intermediate certificate of another CA with the same name vouches for nothing', () => {
  // The peer sends the certificate of a real intermediate CA after one that its namesake signed.
  const real = new TestAuthority(folder, 'between', { by: cas.members });
  const namesake = new TestAuthority(mkdtempSync(join(folder, 'other-')), 'between');
  const forged = new X509Certificate(readFileSync(namesake.issue('forged', member).certFile));
  const genuine = new X509Certificate(readFileSync(real.issue('genuine', member).certFile));
  const proved = [forged, genuine].map((own) =>
    identityIn({ subjectaltname: own.subjectAltName }, [own, certificateOf(real)], authorities),
  );
  expect(proved).toMatchObject([
    { memberId: null, trustedUntilMs: 0 },
    { memberId: 2, trustedUntilMs: expect.any(Number) },
  ]);
});
