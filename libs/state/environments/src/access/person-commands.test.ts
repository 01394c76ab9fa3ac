import {
  type AccessEdit,
  type Person,
  peopleMax,
  readAccessRules,
  readCredential,
  readPerson,
  readToken,
  readTokenUse,
} from '@env-cli/access';
import { peopleLevel, readProgress } from '@env-cli/keyspace';
import { beforeEach, expect, test } from '@jest/globals';

import { commandLevel } from '../commands/feature-levels.ts';
import { TestMember } from '../testing/test-member.ts';

const dayMs = 86_400_000;
const secretHash = new Uint8Array(32).fill(7);
let member: TestMember;

beforeEach(() => {
  member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel: peopleLevel });
});

/** Returns the kind of the result, or the cause of a refusal. */
function changeAs(principal: string, ...edits: AccessEdit[]): string {
  const body = { kind: 'change-access', version: null, edits } as const;
  const result = member.apply(body, {
    principal,
    level: commandLevel(body),
    authorisationRevision: readProgress(member.tables).accessVersion,
  });
  return result.kind !== 'refused'
    ? result.kind
    : result.refusal.code === 'login-refused'
      ? result.refusal.obstacle
      : result.refusal.code;
}

const change = (...edits: AccessEdit[]): string => changeAs('root', ...edits);
const invite = (id: string, name = 'bob', parent = ''): Extract<AccessEdit, { kind: 'invite' }> => ({
  kind: 'invite',
  name,
  id,
  parent,
  secretHash,
  loginHash: new Uint8Array(),
  startsTerm: true,
  allowsCertificate: false,
  resets: false,
});
const ownLink = (id: string, parent: string): AccessEdit => ({ ...invite(id, 'bob', parent), startsTerm: false });
const logIn = (id: string, parent: string, client: 'browser' | 'command-line' = 'browser', challengeVersion = 0): AccessEdit => ({
  kind: 'log-in',
  name: 'bob',
  id,
  parent,
  secretHash,
  client,
  label: '',
  challengeVersion,
});
const passkey = (id: string, parent: string): AccessEdit => ({
  kind: 'add-passkey',
  name: 'bob',
  id,
  parent,
  label: '',
  publicKey: secretHash,
  credentialId: id,
  host: 'a',
});
const end = (id: string, revokes: boolean): AccessEdit => ({ kind: 'end-credential', name: 'bob', id, revokes });
const block = (principal: string, blocked: boolean): AccessEdit => ({
  kind: 'limit-identity',
  limit: { principal, blocked, issuedAfterMs: 0 },
});
const personOf = (name = 'bob'): Person => readPerson(member.tables, name)!;
const validOf = (name = 'bob'): string[] => personOf(name).credentials.flatMap(({ id, state }) => (state === 'valid' ? id : []));
const version = (): number => readProgress(member.tables).accessVersion;

test('a login link gives one login, and the same request again changes nothing', () => {
  change(invite('link'));
  expect([change(logIn('a', 'link')), change(logIn('b', 'link')), change(logIn('a', 'link'))]).toEqual([
    'applied',
    'used',
    'unchanged',
  ]);
  change(end('a', false));
  expect([change(logIn('a', 'link')), validOf()]).toEqual(['used', []]);
});

test("a login link ends after 48 hours, or with the administrator's next one", () => {
  change(invite('first'), invite('second'));
  expect(change(logIn('a', 'first'))).toBe('ended');
  member.stampMs += 2 * dayMs;
  expect(change(logIn('a', 'second'))).toBe('expired');
});

test('no chain of own login links outlasts the term, and a passkey starts a new one', () => {
  change(invite('link'), logIn('first', 'link'), passkey('key', 'first'));
  const startMs = member.stampMs;
  const daysOf = (id: string): number => Math.round((readCredential(member.tables, id)!.credential.untilMs - startMs) / dayMs);
  member.stampMs += 29 * dayMs;
  change(ownLink('l1', 'first'), logIn('browser', 'l1'), ownLink('l2', 'first'), logIn('shell', 'l2', 'command-line'));
  member.stampMs += 60 * dayMs;
  change(ownLink('l3', 'shell'), logIn('last', 'l3', 'command-line'), logIn('renewed', 'key', 'browser', version()));
  expect(['first', 'browser', 'shell', 'last', 'renewed'].map(daysOf)).toEqual([30, 30, 90, 90, 119]);
});

test("a person's own login link ends with its login", () => {
  change(invite('link'), logIn('first', 'link'), ownLink('own', 'first'), end('first', false));
  expect(change(logIn('second', 'own'))).toBe('ended');
});

test('a challenge works once', () => {
  change(invite('link'), logIn('first', 'link'), passkey('key', 'first'));
  const challenge = version();
  expect(['a', 'b'].map((id) => change(logIn(id, 'key', 'browser', challenge)))).toEqual(['applied', 'challenge']);
});

test('a revocation ends all that came from a login, also after its logout, and the open login links that it made for others', () => {
  change(
    invite('l0'),
    logIn('safe', 'l0'),
    invite('l1'),
    logIn('stolen', 'l1'),
    ownLink('l2', 'stolen'),
    logIn('copy', 'l2'),
    passkey('key', 'copy'),
  );
  change(
    logIn('later', 'key', 'browser', version()),
    invite('forEve', 'eve', 'copy'),
    invite('forLea', 'lea', 'safe'),
    end('stolen', false),
  );
  expect(validOf()).toEqual(['safe', 'copy', 'key', 'later']);
  change(end('stolen', true));
  expect([validOf(), validOf('eve'), validOf('lea'), readProgress(member.tables).accessFloor]).toEqual([
    ['safe'],
    [],
    ['forLea'],
    version(),
  ]);
});

test('a block revokes all credentials and the login links of their author, and an unblock brings none back', () => {
  change(invite('link'), logIn('first', 'link'), passkey('key', 'first'), invite('forLea', 'lea'));
  changeAs('bob', invite('forEve', 'eve'));
  change(block('bob', true));
  change(block('bob', false));
  expect([validOf(), validOf('eve'), validOf('lea')]).toEqual([[], [], ['forLea']]);
});

const token = (id: string): AccessEdit => ({
  kind: 'create-token',
  token: { id, service: 'default/web', secretHash, untilMs: 9e12 },
});

test('a removal is one version of the rules, and leaves no row of the person', () => {
  const grant = { subject: 'bob', role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const;
  change(invite('link'), logIn('first', 'link'), { kind: 'give', grant }, token('made'), token('kept'));
  member.apply({ kind: 'record-token-uses', ids: ['first'] }, { level: 3 });
  expect(readTokenUse(member.tables, 'first')).not.toBeNull();
  const before = version();
  change({ kind: 'remove-identity', name: 'bob', tokenIds: ['made'], tokensUntilMs: 0 });
  const { tables } = member;
  const rules = readAccessRules(tables, version());
  expect([rules.version, rules.grants, rules.claims.size, rules.acceptsProof('bob', Infinity)]).toEqual([
    before + 1,
    [],
    0,
    false,
  ]);
  expect([readCredential(tables, 'first'), readTokenUse(tables, 'first'), readToken(tables, 'made')]).toEqual([null, null, null]);
  change({ kind: 'remove-identity', name: 'bob', tokenIds: ['kept'], tokensUntilMs: 8e12 });
  expect(readToken(member.tables, 'kept')?.untilMs).toBe(8e12);
});

test('the row of a person has a limit, and a revocation still reaches the descendants of dropped credentials', () => {
  change(invite('link'), logIn('root', 'link'), passkey('key', 'root'));
  for (let n = 0; n < 150; n++) change(logIn(`login${n}`, 'key', 'browser', version()));
  expect([personOf().credentials.length, validOf().length, readCredential(member.tables, 'login0')]).toEqual([100, 33, null]);
  expect(Array.from({ length: 10 }, (_, n) => change(passkey(`key${n}`, 'login149'))).at(-1)).toBe('person-limit');
  change(end('key', true));
  expect(validOf()).toEqual([]);
});

test('a cluster has a limited number of people', () => {
  for (let n = 0; n < peopleMax; n++) change(invite(`link${n}`, `person${n}`));
  expect([change(invite('more')), change(invite('again', 'person7'))]).toEqual(['person-limit', 'applied']);
});
