import { describe, expect, test } from '@jest/globals';

import type { Claims } from './claims.ts';
import { groupsProblem } from './groups.ts';
import type { IssuerSettings } from './issuer.ts';
import { issuerPresets } from './issuer-presets.ts';
import { TestIssuer } from './testing/test-issuer.ts';
import { verifyClaims } from './verify-claims.ts';

const hourS = 3_600;
const email = 'bob@example.com';
const unverified = 'the issuer has not verified the claim email: email_verified is not true';

/** The principal with its groups, or the reason of the refusal. */
function judged(claims: Claims, settings: Partial<IssuerSettings>, nowS = 0): string {
  const verdict = verifyClaims({ sub: '7', iat: 0, exp: 600, ...claims }, new TestIssuer().settings(settings), nowS * 1_000);
  if (verdict.kind === 'accepted') return [verdict.identity.principal, ...verdict.identity.groups].join(' ');
  return verdict.kind === 'rejected' ? verdict.why : verdict.kind;
}

describe('an unverified e-mail address never becomes an identity', () => {
  test.each([false, 'false', 'False', 0, null, [false]])('an address with email_verified %j is refused', (verified) => {
    expect(judged({ email, email_verified: verified }, { subjects: ['{email}'] })).toBe(unverified);
  });

  test.each([true, 'true', undefined])('an address with email_verified %j is the principal', (verified) => {
    expect(judged({ email, email_verified: verified }, { subjects: ['{email}'] })).toBe(`test:${email}`);
  });

  test.each([
    ['a part of a template', { subjects: ['people/{email}'] }, unverified],
    ['a JSON pointer', { subjects: ['{/email}'] }, unverified.replaceAll('email', '/email')],
    ['a required claim', { requiredClaims: [{ claim: 'email', values: ['*@example.com'] }] }, unverified],
    ['a group', { groupsClaim: 'email' }, 'test:7'],
    ['the first of two templates', { subjects: ['{email}', '{sub}'] }, 'test:7'],
    ['a claim that no rule uses', {}, 'test:7'],
  ])('an unverified address proves nothing as %s', (_use, settings, expected) => {
    expect(judged({ email, email_verified: false }, settings)).toBe(expected);
  });

  test('an unverified phone number and an unverified nested address are refused too', () => {
    const claims = { phone_number: '+1555', phone_number_verified: false, user: { email, email_verified: false } };
    expect(judged(claims, { subjects: ['{phone_number}'] })).toContain('has not verified the claim phone_number');
    expect(judged(claims, { subjects: ['{/user/email}'] })).toContain('has not verified the claim /user/email');
  });
});

describe('a token of a workload lasts until its platform replaces it', () => {
  const pod = { namespace: 'shop', serviceaccount: { name: 'web' } };

  test('a projected token for 12 hours is accepted until the kubelet replaces it', () => {
    expect(judged({ 'kubernetes.io': pod, exp: 12 * hourS }, issuerPresets.kubernetes, 10 * hourS)).toBe('test:shop/web');
  });

  test('a token that the API server extended to a year ends when the pod requested it', () => {
    const claims = { 'kubernetes.io': { ...pod, warnafter: 3_607 }, exp: 365 * 24 * hourS };
    expect([3_606, 3_607].map((nowS) => judged(claims, issuerPresets.kubernetes, nowS))).toEqual(['test:shop/web', 'expired']);
  });

  test('the token of a GitLab job lasts until the timeout of the job', () => {
    const claims = { project_id: 1, environment: 'prod', exp: 3 * hourS };
    expect([2, 3].map((hours) => judged(claims, issuerPresets.gitlab, hours * hourS))).toEqual([
      'test:1/environment/prod',
      'expired',
    ]);
  });

  test('the token of a managed identity of Azure is accepted for all of its 24 hours and 5 minutes', () => {
    const exp = 24 * hourS + 300;
    expect([exp - 1, exp].map((nowS) => judged({ oid: 'a', exp }, issuerPresets.azure, nowS))).toEqual(['test:a', 'expired']);
  });
});

const github = (claims: Claims): string =>
  judged({ repository_id: '5678', ref: 'refs/heads/main', base_ref: '', ...claims }, issuerPresets.github);
const gitlab = (claims: Claims): string =>
  judged({ project_id: '20', ref_type: 'branch', ref: 'main', ...claims }, issuerPresets.gitlab);

describe('a job that a fork can cause has neither the principal of a branch nor that of an environment', () => {
  const main = 'ref/refs%2Fheads%2Fmain';

  test.each([
    'pull_request_target',
    'pull_request',
    'pull_request_review',
    'workflow_run',
    'issue_comment',
    'merge_group',
    'check_run',
    'deployment_status',
    'repository_dispatch',
    'a_future_event',
  ])('a job of GitHub for the event %s has that event in its principal', (event_name) => {
    expect(github({ event_name })).toBe(`test:${event_name}/5678/${main}`);
    expect(github({ event_name, environment: 'production' })).toBe(`test:${event_name}/5678/environment/production`);
  });

  test.each(['push', 'release', 'schedule', 'workflow_dispatch'])(
    'a job of GitHub for the event %s has the principal of its branch or environment',
    (event_name) => {
      expect(github({ event_name })).toBe(`test:5678/${main}`);
      expect(github({ event_name, environment: 'production' })).toBe('test:5678/environment/production');
    },
  );

  test.each(['merge_request_event', 'external_pull_request_event', 'parent_pipeline'])(
    'a job of GitLab from the source %s has that source in its principal',
    (pipeline_source) => {
      expect(gitlab({ pipeline_source })).toBe(`test:${pipeline_source}/20/branch/main`);
      expect(gitlab({ pipeline_source, environment: 'production' })).toBe(`test:${pipeline_source}/20/environment/production`);
    },
  );

  test('a tag with the name of a branch does not get the principal of that branch', () => {
    expect(github({ event_name: 'push', ref: 'refs/tags/main' })).toBe('test:5678/ref/refs%2Ftags%2Fmain');
    expect(['branch', 'tag'].map((ref_type) => gitlab({ pipeline_source: 'push', ref_type }))).toEqual([
      'test:20/branch/main',
      'test:20/tag/main',
    ]);
  });
});

test.each([
  ['no claim', {}, /has no claim groups.*--scope groups/],
  ['a reference', { _claim_names: { groups: 'src1' } }, /only a reference/],
  ['203 groups', { groups: Array.from({ length: 203 }, (_, at) => `g${at}`) }, /ignores 3 of the groups/],
  ['a very long name', { groups: ['a', 'b'.repeat(300)] }, /ignores 1 of the groups/],
])('missing groups are explained for a token with %s', (_case, claims, expected) => {
  expect(groupsProblem(claims, { name: 'corp', groupsClaim: 'groups' })).toMatch(expected);
});

test('no groups are missing in an empty list, or if the issuer has no claim for groups', () => {
  expect(groupsProblem({ groups: [] }, { name: 'corp', groupsClaim: 'groups' })).toBeNull();
  expect(groupsProblem({}, { name: 'corp', groupsClaim: '' })).toBeNull();
});
