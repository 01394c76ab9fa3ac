import { createHmac, createPublicKey, type webcrypto } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import type { JWTPayload } from 'jose';

import { useFolder } from '../../../../test/kit/folder.ts';
import type { IssuerSettings } from './issuer.ts';
import { issuerPresets } from './issuer-presets.ts';
import { TestIssuer } from './testing/test-issuer.ts';
import { TokenVerifier } from './token-verifier.ts';

const startMs = Date.parse('2026-01-01');
const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
let nowMs = startMs;
let folder = '';
let logged: string[] = [];
const verifiers: TokenVerifier[] = [];

beforeEach(() => {
  nowMs = startMs;
  folder = useFolder();
  logged = [];
});
afterEach(() => {
  for (const verifier of verifiers.splice(0)) verifier.stop();
});

async function verifierOf(issuer: TestIssuer, settings: readonly IssuerSettings[] = [issuer.settings()]): Promise<TokenVerifier> {
  const verifier = new TokenVerifier({ folder, log: (message) => logged.push(message), now: () => nowMs, load: issuer.load });
  verifiers.push(verifier);
  await verifier.configure(settings);
  return verifier;
}

/** The principal, or the kind of the refusal with its reason. */
async function judged(verifier: TokenVerifier, token: string, address = '127.0.0.1'): Promise<string> {
  const verdict = await verifier.verify(token, address);
  if (verdict.kind === 'accepted') return verdict.identity.principal;
  return verdict.kind === 'rejected' ? `rejected: ${verdict.why}` : verdict.kind;
}

test('a token of an issuer proves a principal, its groups and its end', async () => {
  const issuer = await TestIssuer.start();
  const verifier = await verifierOf(issuer, [issuer.settings({ groupsClaim: 'groups' })]);
  const verdict = await verifier.verify(await issuer.sign({ groups: ['admins', '/team a'] }, nowMs), '127.0.0.1');
  expect(verdict).toEqual({
    kind: 'accepted',
    identity: {
      principal: 'test:alice',
      groups: ['test/admins', 'test//team%20a'],
      issuedAtMs: startMs,
      endMs: startMs + 10 * minuteMs,
    },
  });
});

describe('a token that breaks one rule proves nothing', () => {
  const seconds = startMs / 1_000;
  const cases = [
    ['another audience', { aud: 'other' }, 'rejected: unexpected "aud" claim value'],
    ['a list without the audience', { aud: ['other', 'more'] }, 'rejected: unexpected "aud" claim value'],
    ['no audience', { aud: undefined }, 'rejected: missing required "aud" claim'],
    ['another issuer', { iss: 'https://other.example' }, 'rejected: the cluster has no issuer with the URL in the claim iss'],
    ['no end', { exp: undefined }, 'rejected: the claims iat and exp are necessary'],
    ['an end in the past', { exp: seconds - 1 }, 'expired'],
    ['an end 31 seconds ago', { exp: seconds - 31 }, 'expired'],
    ['a start in the future', { nbf: seconds + 31 }, 'rejected: "nbf" claim timestamp check failed'],
    ['an issue time in the future', { iat: seconds + 31 }, 'rejected: the token was issued in the future'],
    ['an issue time more than an hour ago', { iat: seconds - 3_601 }, 'expired'],
    ['no subject', { sub: '' }, 'rejected: the token has no claims for the subject {sub}'],
    ['a principal that is too long', { sub: 'x'.repeat(252) }, 'rejected: the principal has more than 256 bytes'],
  ] as const;
  test.each(cases)('a token with %s is refused', async (_why, claims, expected) => {
    const issuer = await TestIssuer.start();
    expect(await judged(await verifierOf(issuer), await issuer.sign(claims as JWTPayload, nowMs))).toBe(expected);
  });

  test('a token whose audience is a list with the right one is accepted', async () => {
    const issuer = await TestIssuer.start();
    expect(await judged(await verifierOf(issuer), await issuer.sign({ aud: ['other', 'env-cli'] }, nowMs))).toBe('test:alice');
  });

  test('a token without a signature is refused', async () => {
    const issuer = await TestIssuer.start();
    const [, payload] = (await issuer.sign({}, nowMs)).split('.');
    const token = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${payload}.`;
    expect(await judged(await verifierOf(issuer), token)).toMatch(/^rejected: /);
  });

  test('a token that was signed with the public key as a shared secret is refused', async () => {
    const issuer = await TestIssuer.start();
    const [, payload] = (await issuer.sign({}, nowMs)).split('.');
    const header = Buffer.from('{"alg":"HS256","kid":"first"}').toString('base64url');
    const publicKey = createPublicKey({ key: issuer.keySet.keys[0] as webcrypto.JsonWebKey, format: 'jwk' });
    const pem = publicKey.export({ type: 'spki', format: 'pem' });
    const signature = createHmac('sha256', pem).update(`${header}.${payload}`).digest('base64url');
    expect(await judged(await verifierOf(issuer), `${header}.${payload}.${signature}`)).toBe(
      'rejected: "alg" (Algorithm) Header Parameter value not allowed',
    );
  });

  test('a token with a changed claim is refused', async () => {
    const issuer = await TestIssuer.start();
    const [header, , signature] = (await issuer.sign({}, nowMs)).split('.');
    const [, other] = (await issuer.sign({ sub: 'mallory' }, nowMs)).split('.');
    expect(await judged(await verifierOf(issuer), `${header}.${other}.${signature}`)).toBe(
      'rejected: signature verification failed',
    );
  });

  test.each(['', 'x', 'a.b.c', `${'x'.repeat(16 * 1024)}.b.c`])('a string that is no token is refused (%#)', async (text) => {
    expect(await judged(await verifierOf(await TestIssuer.start()), text)).toMatch(/^rejected: /);
  });
});

describe('required claims and subjects follow the settings of the issuer', () => {
  const github = {
    ...issuerPresets.github,
    requiredClaims: [{ claim: 'repository_owner_id', values: ['42', '43'] }],
  };
  const job = { repository_id: '7', repository_owner_id: '42', ref: 'refs/heads/x/environment/production' };
  const cases = [
    // why                                    settings  claims                                              result
    ['the job of an own repository', github, job, 'test:7/ref/refs%2Fheads%2Fx%2Fenvironment%2Fproduction'],
    ['a job with an environment', github, { ...job, environment: 'production' }, 'test:7/environment/production'],
    [
      'the job of a foreign repository',
      github,
      { ...job, repository_owner_id: '44' },
      'rejected: the claim repository_owner_id must be 42 or 43',
    ],
    [
      'a service account of Kubernetes',
      issuerPresets.kubernetes,
      { 'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'web' } } },
      'test:shop/web',
    ],
    [
      'a role of AWS',
      {
        ...issuerPresets.aws,
        requiredClaims: [{ claim: issuerPresets.aws.ownClaims[0], values: ['123456789012'] }],
      },
      { sub: 'arn:aws:iam::123456789012:role/web', 'https://sts.amazonaws.com/': { aws_account: '123456789012' } },
      'test:arn:aws:iam::123456789012:role/web',
    ],
    [
      'a machine of Google Cloud',
      { ...issuerPresets.gcp, requiredClaims: [{ claim: 'email', values: ['*@shop.iam.gserviceaccount.com'] }] },
      { sub: '1234', email: 'web@shop.iam.gserviceaccount.com' },
      'test:1234',
    ],
  ] as const;
  test.each(cases)('the rules apply to %s', async (_why, { algorithms: _any, ...preset }, claims, expected) => {
    const issuer = await TestIssuer.start();
    const settings = issuer.settings({ ...preset, url: issuer.url });
    expect(await judged(await verifierOf(issuer, [settings]), await issuer.sign(claims, nowMs))).toBe(expected);
  });

  test('a character that is special in a grant is encoded in the principal', async () => {
    const issuer = await TestIssuer.start();
    expect(await judged(await verifierOf(issuer), await issuer.sign({ sub: 'a/* ü' }, nowMs))).toBe('test:a/%2A%20%C3%BC');
  });
});

describe('an outage of the issuer ends no access', () => {
  test('tokens are accepted for a day with the last good keys, and then refused as long as the issuer is away', async () => {
    const issuer = await TestIssuer.start();
    const verifier = await verifierOf(issuer);
    issuer.isDown = true;
    nowMs += 23 * hourMs;
    expect(await judged(verifier, await issuer.sign({}, nowMs))).toBe('test:alice');
    nowMs += 2 * hourMs;
    expect(await judged(verifier, await issuer.sign({}, nowMs))).toBe('keys-away');
    issuer.isDown = false;
    nowMs += minuteMs;
    expect(await judged(verifier, await issuer.sign({}, nowMs))).toBe('test:alice');
  });

  test('a member that starts during the outage uses the keys on its disk', async () => {
    const issuer = await TestIssuer.start();
    await verifierOf(issuer);
    expect(statSync(join(folder, 'test.json')).mode & 0o777).toBe(0o600);
    issuer.isDown = true;
    nowMs += hourMs;
    expect(await judged(await verifierOf(issuer), await issuer.sign({}, nowMs))).toBe('test:alice');
    expect(logged).toEqual([expect.stringContaining('the keys of the issuer test cannot be loaded')]);
    // Keys of another URL are not those of this issuer.
    const moved = await TestIssuer.start('https://moved.example');
    moved.isDown = true;
    expect(await judged(await verifierOf(moved), await moved.sign({}, nowMs))).toBe('keys-away');
  });

  test('a damaged file with keys is ignored', async () => {
    const issuer = await TestIssuer.start();
    writeFileSync(join(folder, 'test.json'), '{');
    expect(await judged(await verifierOf(issuer), await issuer.sign({}, nowMs))).toBe('test:alice');
    expect(JSON.parse(readFileSync(join(folder, 'test.json'), 'utf8'))).toMatchObject({ atMs: startMs });
  });
});

describe('the keys of an issuer can change', () => {
  test('a token with a new key is accepted at once, and tokens with removed keys are refused', async () => {
    const issuer = await TestIssuer.start();
    const verifier = await verifierOf(issuer);
    const before = await issuer.sign({}, nowMs);
    expect(await judged(verifier, before)).toBe('test:alice');
    await issuer.replaceKeys('second');
    expect(await judged(verifier, await issuer.sign({}, nowMs))).toBe('test:alice');
    expect(verifier.known(before)).toBeNull();
    expect(await judged(verifier, before)).toBe('rejected: the issuer has no key for this token');
  });

  test('tokens with unknown keys cause one load in 30 seconds', async () => {
    const issuer = await TestIssuer.start();
    const verifier = await verifierOf(issuer);
    const loadsBefore = issuer.loaded.length;
    for (let at = 0; at < 15; at++) {
      const token = await issuer.sign({}, nowMs, { kid: `unknown ${at}` });
      expect(await judged(verifier, token)).toBe('rejected: the issuer has no key for this token');
    }
    // The description of the issuer and its keys.
    expect(issuer.loaded.length - loadsBefore).toBe(2);
  });

  test('an issuer whose settings contain the keys is never called', async () => {
    const issuer = await TestIssuer.start();
    const verifier = await verifierOf(issuer, [issuer.settings({ keys: JSON.stringify(issuer.keySet) })]);
    nowMs += 48 * hourMs;
    expect(await judged(verifier, await issuer.sign({}, nowMs))).toBe('test:alice');
    expect(await judged(verifier, await issuer.sign({}, nowMs, { kid: 'unknown' }))).toMatch(/no key/);
    expect(issuer.loaded).toEqual([]);
  });

  test('a description of another issuer is not accepted', async () => {
    const issuer = await TestIssuer.start();
    const posing = issuer.settings({ url: 'https://other.example' });
    const verifier = new TokenVerifier({
      folder: null,
      log: (message) => logged.push(message),
      load: (address) => issuer.load(address.replace('other', 'issuer')),
    });
    verifiers.push(verifier);
    await verifier.configure([posing]);
    expect(logged).toEqual([expect.stringContaining('describes the issuer https://issuer.example')]);
  });
});

test('of two clusters with the same issuer URL, the one with the key of the token names the principal', async () => {
  const [one, two] = [await TestIssuer.start(), await TestIssuer.start()];
  await two.replaceKeys('of two');
  const settings = [one, two].map((issuer, at) =>
    issuer.settings({ name: `cluster-${at + 1}`, keys: JSON.stringify(issuer.keySet) }),
  );
  const verifier = await verifierOf(one, settings);
  expect(await judged(verifier, await one.sign({}, nowMs))).toBe('cluster-1:alice');
  expect(await judged(verifier, await two.sign({}, nowMs))).toBe('cluster-2:alice');
});

test('a changed issuer makes members forget the tokens that they accepted', async () => {
  const issuer = await TestIssuer.start();
  const verifier = await verifierOf(issuer);
  const token = await issuer.sign({}, nowMs);
  await judged(verifier, token);
  expect(verifier.known(token)).toMatchObject({ principal: 'test:alice' });
  await verifier.configure([issuer.settings({ audiences: ['other'] })]);
  expect(verifier.known(token)).toBeNull();
  expect(await judged(verifier, token)).toMatch(/"aud"/);
});

test('a token is refused if its issuer is deleted during the verification', async () => {
  const issuer = await TestIssuer.start();
  const verifier = await verifierOf(issuer);
  const token = await issuer.sign({}, nowMs);
  const verdict = judged(verifier, token);
  await verifier.configure([]);
  expect(await verdict).toBe('rejected: the cluster has no issuer with the URL in the claim iss');
  expect(verifier.known(token)).toBeNull();
});

test('a flood of forged tokens locks out no valid one, neither of another address nor afterwards of its own', async () => {
  const issuer = await TestIssuer.start();
  const verifier = await verifierOf(issuer);
  const [bob, eve, lea] = await Promise.all(['bob', 'eve', 'lea'].map((sub) => issuer.sign({ sub }, nowMs)));
  const flood = Array.from({ length: 1_100 }, (_, at) => judged(verifier, `${eve!.slice(0, -9)}${10_000 + at}AAAA`));
  let refusedCount = 0;
  for (const verdict of flood) void verdict.then((text) => (refusedCount += Number(text !== 'busy')));
  expect(await judged(verifier, bob!, '127.0.0.2')).toBe('test:bob');
  expect(refusedCount).toBeLessThan(1_000);
  expect((await Promise.all(flood)).filter((text) => text === 'busy')).toHaveLength(99);
  expect(await judged(verifier, lea!)).toBe('test:lea');
});

test('many new tokens at the same time are all verified', async () => {
  const issuer = await TestIssuer.start();
  const verifier = await verifierOf(issuer);
  const tokens = await Promise.all(Array.from({ length: 100 }, (_, at) => issuer.sign({ sub: `user-${at}` }, nowMs)));
  const verdicts = await Promise.all([...tokens, ...tokens].map((token) => judged(verifier, token)));
  expect(new Set(verdicts).size).toBe(100);
  expect(verdicts.every((verdict) => verdict.startsWith('test:user-'))).toBe(true);
});
