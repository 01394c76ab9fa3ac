import { expect, test } from '@jest/globals';

import type { IssuerSettings } from './issuer.ts';
import { issuerPresets } from './issuer-presets.ts';
import { issuerProblem } from './issuer-rules.ts';
import { TestIssuer } from './testing/test-issuer.ts';

const { github, gcp } = issuerPresets;
const cases: readonly (readonly [why: string, changed: Partial<IssuerSettings>, field: string | null])[] = [
  ['valid settings', {}, null],
  ['a name of another kind of identity', { name: 'service' }, 'name'],
  ['a name with a colon', { name: 'a:b' }, 'name'],
  ['an address without TLS', { url: 'http://issuer.example' }, 'url'],
  ['an address with a password', { url: 'https://a:b@issuer.example' }, 'url'],
  ['keys at an address without TLS', { keysUrl: 'http://issuer.example/keys' }, 'keysUrl'],
  ['no audience', { audiences: [] }, 'audiences'],
  ['an algorithm with a shared key', { algorithms: ['HS256' as 'RS256'] }, 'algorithms'],
  ['the same subject for all tokens', { subjects: ['everyone'] }, 'subjects'],
  ['a required claim without a value', { requiredClaims: [{ claim: 'hd', values: ['*'] }] }, 'requiredClaims'],
  ['tokens that live for 25 hours', { tokenAgeMaxS: 90_000 }, null],
  ['tokens that live longer than 25 hours', { tokenAgeMaxS: 90_001 }, 'tokenAgeMaxS'],
  ['a private key', { keys: '{"keys":[{"kty":"EC","d":"x"}]}' }, 'keys'],
  ['a shared key', { keys: '{"keys":[{"kty":"oct","k":"x"}]}' }, 'keys'],
  ['a CA that is no certificate', { ca: 'x' }, 'ca'],
  ['tokens of all repositories of GitHub', github, 'requiredClaims'],
  [
    'tokens of an organization at GitHub',
    { ...github, requiredClaims: [{ claim: 'repository_owner_id', values: ['42'] }] },
    null,
  ],
  ['tokens of all accounts of Google', gcp, 'requiredClaims'],
  ['the local name of a Kubernetes cluster without its keys', { url: 'https://kubernetes.default.svc.cluster.local' }, 'keys'],
  [
    'the local name of a Kubernetes cluster with the address of its keys',
    { url: 'https://kubernetes.default.svc', keysUrl: 'https://10.0.0.1:6443/openid/v1/jwks' },
    null,
  ],
];

test.each(cases)('an issuer is checked before it is stored: %s', (_why, changed, field) => {
  expect(issuerProblem(new TestIssuer().settings(changed))?.field ?? null).toBe(field);
});
