import {
  type AccessEdit,
  grantsMax,
  isTokenDeleted,
  listTokens,
  readAccessHead,
  readAccessRules,
  readToken,
  readTokenUse,
  type TokenInput,
} from '@env-cli/access';
import { keptEndsLevel, readProgress } from '@env-cli/keyspace';
import { describe, expect, test } from '@jest/globals';

import { TestMember } from '../testing/test-member.ts';

function bootstrapped(featureLevel = 3): TestMember {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel });
  return member;
}

function change(member: TestMember, ...edits: AccessEdit[]) {
  const { accessVersion } = readProgress(member.tables);
  return member.apply({ kind: 'change-access', version: null, edits }, { level: 3, authorisationRevision: accessVersion });
}

const tokenOf = (id: string, changed: Partial<TokenInput> = {}): TokenInput => ({
  id,
  service: 'default/shop/api',
  secretHash: new Uint8Array(32).fill(7),
  untilMs: 9e12,
  ...changed,
});
const created = (id: string, changed?: Partial<TokenInput>): AccessEdit => ({
  kind: 'create-token',
  token: tokenOf(id, changed),
});
const issuer = (name: string, settings = '{}'): AccessEdit => ({ kind: 'set-issuer', issuer: { name, settings } });
const limit = (principal: string, blocked: boolean, issuedAfterMs = 0): AccessEdit => ({
  kind: 'limit-identity',
  limit: { principal, blocked, issuedAfterMs },
});
const grantOf = (subject: string, untilMs = 0) =>
  ({ subject, role: 'consumer', namespace: 'default', names: 'shop/', untilMs, targets: [] }) as const;
const rulesOf = ({ tables }: TestMember) => readAccessRules(tables, readProgress(tables).accessVersion);
const floorOf = ({ tables }: TestMember) => readProgress(tables).accessFloor;
const idsOf = ({ tables }: TestMember, path = '') =>
  listTokens(tables, [{ names: `default/${path}`, isPrefix: path === '' }], { after: null, limit: 10 }).map(({ id }) => id);

test('a token is found by its id and listed by its service, until it is deleted', () => {
  const member = bootstrapped();
  change(member, created('b'), created('a', { service: 'default/shop' }), created('c', { service: 'other/shop' }));
  expect(readToken(member.tables, 'b')).toMatchObject({ ...tokenOf('b'), madeAtMs: member.stampMs });
  expect([idsOf(member), idsOf(member, 'shop'), idsOf(member, 'shop/api')]).toEqual([['a', 'b'], ['a'], ['b']]);
  expect(floorOf(member)).toBe(0);
  const all = [{ names: 'default/', isPrefix: true }];
  const [first] = listTokens(member.tables, all, { after: null, limit: 1 });
  const next = listTokens(member.tables, all, { after: first!, limit: 10 });
  expect(next.map(({ id }) => id)).toEqual(['b']);
  expect(change(member, { kind: 'delete-token', id: 'b' }).kind).toBe('applied');
  expect([readToken(member.tables, 'b'), idsOf(member), floorOf(member)]).toEqual([null, ['a'], 2]);
  expect(change(member, { kind: 'delete-token', id: 'b' }).kind).toBe('unchanged');
});

test.each([
  [5, false],
  [6, true],
])('at feature level %i, whether the state remembers a deleted token is %s', (level, isRemembered) => {
  const member = bootstrapped(level);
  change(member, created('firstabc'), created('kept'), created('ends', { untilMs: member.stampMs + 1_000 }));
  change(member, { kind: 'delete-token', id: 'firstabc' }, { kind: 'delete-token', id: 'unknown' });
  member.entry([], 2_000);
  const ids = ['firstabc', 'otherabc', 'kept', 'ends', 'unknown'];
  expect(ids.filter((id) => isTokenDeleted(member.tables, id))).toEqual(isRemembered ? ['firstabc'] : []);
});

describe('the record of revocations', () => {
  const identities = [
    { principal: 'revoked', groups: [] },
    { principal: 'ended', groups: [] },
    { principal: 'service:default/shops/berlin', groups: [] },
    { principal: 'idp:alice', groups: ['idp/tills'] },
    { principal: 'extended', groups: [] },
    { principal: 'service:default/mail', groups: ['idp/other'] },
  ];
  const neverRevoked = (member: TestMember, nowMs = member.stampMs): string[] =>
    identities.filter((identity) => rulesOf(member).isNeverRevoked(identity, nowMs)).map(({ principal }) => principal);

  test.each([
    [5, []],
    [6, ['extended', 'service:default/mail']],
  ])('at feature level %i, these identities are known to have lost no grant: %j', (level, expected) => {
    const member = bootstrapped(level);
    const endMs = member.stampMs + 1_000;
    const revoked = ['revoked', 'service:default/shops/*', 'group:idp/tills'].map((subject) => grantOf(subject));
    const given = [...revoked, grantOf('ended', endMs), grantOf('extended', endMs), grantOf('extended')];
    change(member, ...given.map((grant) => ({ kind: 'give', grant }) as const));
    change(member, ...revoked.map((grant) => ({ kind: 'revoke', grant }) as const));
    expect(neverRevoked(member, endMs)).toEqual(expected);
    member.entry([], 2_000);
    expect(rulesOf(member).grants.map(({ subject }) => subject)).toEqual(['extended']);
    expect(neverRevoked(member.restarted())).toEqual(expected);
  });

  test.each<AccessEdit>([issuer('idp', '{"a":1}'), { kind: 'delete-issuer', name: 'idp' }])('has a $kind', (edit) => {
    const member = bootstrapped(6);
    change(member, issuer('idp'), issuer('other'));
    expect(rulesOf(member).hasKeptIssuers).toBe(true);
    change(member, edit);
    expect(rulesOf(member).hasKeptIssuers).toBe(false);
  });
});

test('below feature level 7, a token is removed by the first entry after its end', () => {
  const member = bootstrapped();
  change(member, created('a', { untilMs: member.stampMs + 1_000 }), created('b'));
  const restarted = member.restarted();
  for (const each of [member, restarted]) {
    each.entry([], 900);
    expect(idsOf(each)).toEqual(['a', 'b']);
    each.entry([], 200);
    expect([idsOf(each), floorOf(each)]).toEqual([['b'], 2]);
  }
});

test('the last use of a token is the day of the log entry, and ends with the token', () => {
  const member = bootstrapped();
  const record = (...ids: string[]) => member.apply({ kind: 'record-token-uses', ids }, { level: 3 }).kind;
  const today = member.stampMs - (member.stampMs % 86_400_000);
  change(member, created('a'), created('b'));
  const { accessVersion } = readProgress(member.tables);
  expect([record('a', 'gone'), record('a'), record('gone')]).toEqual(['applied', 'unchanged', 'unchanged']);
  expect(['a', 'b', 'gone'].map((id) => readTokenUse(member.tables, id))).toEqual([today, null, null]);
  // Members do not need to read the rules again.
  expect(readProgress(member.tables).accessVersion).toBe(accessVersion);
  member.entry([], 86_400_000);
  expect([record('a'), readTokenUse(member.tables, 'a')]).toEqual(['applied', today + 86_400_000]);
  change(member, { kind: 'delete-token', id: 'a' });
  expect(readTokenUse(member.tables, 'a')).toBeNull();
  expect(member.apply({ kind: 'record-token-uses', ids: [] }, { level: 3 })).toMatchObject({ refusal: { field: 'ids' } });
});

describe('the numbers of tokens and issuers have a limit', () => {
  test('a service has at most 100 tokens', () => {
    const member = bootstrapped();
    const all = Array.from({ length: 100 }, (_, at) => created(`t${at}`));
    change(member, ...all.slice(0, 60));
    change(member, ...all.slice(60));
    expect(change(member, created('more'))).toMatchObject({ refusal: { code: 'too-many-proofs', max: 100 } });
    expect(change(member, { kind: 'delete-token', id: 't5' }, created('more')).kind).toBe('applied');
    expect(change(member, created('x', { service: 'default/other' })).kind).toBe('applied');
  });

  test('a cluster has at most 32 issuers', () => {
    const member = bootstrapped();
    change(member, ...Array.from({ length: 32 }, (_, at) => issuer(`i${at}`)));
    expect(change(member, issuer('more'))).toMatchObject({ refusal: { code: 'too-many-proofs', what: 'issuers', max: 32 } });
    expect(rulesOf(member).issuers.length).toBe(32);
  });
});

describe('ended tokens and grants stay, but prevent no change', () => {
  const hourMs = 3_600_000;

  test('a service keeps its ended tokens until it has 200, and then loses the one that ended first', () => {
    const member = bootstrapped(keptEndsLevel);
    const createAll = (round: string) =>
      change(
        member,
        ...Array.from({ length: 100 }, (_, at) => created(`${round}${at}`, { untilMs: member.stampMs + hourMs - at })),
      );
    createAll('a');
    member.entry([], hourMs);
    expect(createAll('b').kind).toBe('applied');
    expect(change(member, created('more'))).toMatchObject({ refusal: { code: 'too-many-proofs', max: 100 } });
    expect(readToken(member.tables, 'a99')).not.toBeNull();
    member.entry([], hourMs);
    expect(change(member, created('more')).kind).toBe('applied');
    expect([readToken(member.tables, 'a99'), readAccessHead(member.tables).tokens]).toEqual([null, 200]);
  });

  test('at the limit of the cluster, a new grant replaces the one that ended first, and never a valid one', () => {
    const member = bootstrapped(keptEndsLevel);
    const give = (subject: string, hours: number): AccessEdit => ({
      kind: 'give',
      grant: grantOf(subject, member.stampMs + hours * hourMs),
    });
    for (let from = 0; from < grantsMax; from += 100)
      change(member, ...Array.from({ length: 100 }, (_, at) => give(`u${from + at}`, [2, 1][from + at] ?? 9)));
    member.entry([], 3 * hourMs);
    change(member, give('x', 1));
    expect(
      rulesOf(member)
        .grants.slice(0, 2)
        .map(({ subject }) => subject),
    ).toEqual(['u0', 'u10']);
    expect(['y', 'z'].map((subject) => change(member, give(subject, 1)).kind)).toEqual(['applied', 'refused']);
  });

  test('an identity whose admin grant has ended can be blocked', () => {
    const member = bootstrapped(keptEndsLevel);
    const grant = { ...grantOf('bob', member.stampMs + hourMs), role: 'admin', namespace: '*', names: '' } as const;
    change(member, { kind: 'give', grant });
    expect(change(member, limit('bob', true)).kind).toBe('refused');
    member.entry([], hourMs);
    expect(change(member, limit('bob', true)).kind).toBe('applied');
  });
});

test('a new issuer disturbs no writer, and a changed or deleted one does', () => {
  const member = bootstrapped();
  change(member, issuer('github', '{"a":1}'));
  expect(floorOf(member)).toBe(0);
  expect(change(member, issuer('github', '{"a":1}')).kind).toBe('unchanged');
  change(member, issuer('github', '{"a":2}'));
  expect([floorOf(member), rulesOf(member).issuers.map(({ settings }) => settings)]).toEqual([2, ['{"a":2}']]);
  change(member, { kind: 'delete-issuer', name: 'github' });
  expect([floorOf(member), rulesOf(member).issuers]).toEqual([3, []]);
});

test('a blocked identity proves nothing, and with a time limit only older proofs are refused', () => {
  const member = bootstrapped();
  change(member, limit('github:1', true), limit('alice', false, 5_000));
  const rules = rulesOf(member);
  expect([rules.acceptsProof('github:1', 9e12), rules.acceptsProof('github:2', 0)]).toEqual([false, true]);
  expect([rules.acceptsProof('alice', 4_999), rules.acceptsProof('alice', 5_000)]).toEqual([false, true]);
  expect(floorOf(member)).toBe(1);
  change(member, limit('github:1', false), limit('alice', false));
  expect([rulesOf(member).identityLimits, floorOf(member)]).toEqual([[], 1]);
});

describe('an invalid change of tokens or issuers is refused with its position', () => {
  const cases = [
    ['edits[0].service', created('a', { service: 'default' })],
    ['edits[0].service', created('a', { service: 'default/A' })],
    ['edits[0].service', created('a', { service: `default/${'x'.repeat(250)}` })],
    ['edits[0].id', created('a-b')],
    ['edits[0].name', issuer('A')],
    ['edits[0]', issuer('a', 'x'.repeat(65_537))],
    ['edits[0].subject', limit('github:*', true)],
  ] as const;
  test.each(cases)('%s (%#)', (field, edit) => {
    expect(change(bootstrapped(), edit)).toMatchObject({ refusal: { code: 'invalid', field } });
  });
});
