import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { GrantInput } from '@env-cli/access';
import { Access, Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import type { Refused } from '../../calls/errors/refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import { setOperation } from '../../testing/operations.ts';

const deploy = 'service:default/blog/deploy';
const dayMs = 86_400_000;
let api: GuardedApi;

beforeEach(async () => {
  api = await GuardedApi.start([grantOf('owner', 'maintainer', 'blog/', ['file/srv/blog/']), grantOf('hr', 'maintainer', 'hr/')]);
  await api.write('root', setOperation('hr/prod', { KEY: 'salaries' }, true));
});
afterEach(() => api.close());

const store = (...grants: GrantInput[]): Promise<void> =>
  changeAccess(
    api.member,
    grants.map((grant) => ({ kind: 'give', grant })),
  );
const createToken = (caller: string, service = 'blog/deploy') => api.calls.call(Access.method.createToken, { service }, caller);
const give = (caller: string, subject: string, environments: string, extendTokens = false, role = 'consumer') =>
  api.calls.call(
    Access.method.change,
    { edits: [{ edit: { case: 'give', value: { subject, role, environments } } }], extendTokens },
    caller,
  );
const reveal = (token: string): Promise<string> =>
  outcomeOf(api.calls.call(Environments.method.get, { name: 'hr/prod', options: { view: View.FULL } }, token));
const messageOf = (call: Promise<unknown>): Promise<string | undefined> =>
  call.then(
    () => 'ok',
    (error: unknown) => rpcStatusOf((error as Refused).refusal).message,
  );

test.each<[string, GrantInput, string]>([
  ['a role within the scope of the creator', grantOf(deploy, 'developer', 'blog/prod'), 'ok'],
  ['a role for another environment', grantOf(deploy, 'consumer', 'hr/prod'), 'token-exceeds'],
  ['a role by a pattern', grantOf('service:default/*', 'viewer', 'hr/'), 'token-exceeds'],
  ['a role in all namespaces', { ...grantOf(deploy, 'viewer', 'blog/'), namespace: '*' }, 'token-exceeds'],
  ['a role for the cluster', { ...grantOf(deploy, 'backup'), namespace: '*' }, 'token-exceeds'],
  ['a target of the creator', grantOf(deploy, 'maintainer', 'blog/', ['file/srv/blog/a']), 'ok'],
  ['another target for one environment', grantOf(deploy, 'maintainer', 'blog/prod', ['file/srv/legacy']), 'token-exceeds'],
  ['a target of the creator for one environment', grantOf(deploy, 'maintainer', 'blog/prod', ['file/srv/blog/a']), 'ok'],
  ['another target', grantOf(deploy, 'maintainer', 'blog/', ['file/srv/']), 'token-exceeds'],
])('a maintainer gets a token only within its own rights: a service with %s', async (_what, grant, outcome) => {
  await store(grant);
  expect(await outcomeOf(createToken('owner'))).toBe(outcome);
  expect(await outcomeOf(createToken('root'))).toBe('ok');
});

test('a token does not outlast a temporary right of its creator', async () => {
  await store(grantOf(deploy, 'consumer', 'hr/prod'), {
    ...grantOf('owner', 'consumer', 'hr/prod'),
    untilMs: Date.now() + 2 * dayMs,
  });
  expect(await outcomeOf(createToken('owner'))).toBe('token-exceeds');
  const expireTime = timestampFromMs(Date.now() + dayMs);
  expect(await outcomeOf(api.calls.call(Access.method.createToken, { service: 'blog/deploy', expireTime }, 'owner'))).toBe('ok');
});

test.each([deploy, 'service:default/blog/*', 'service:*'])(
  'a later grant to %s extends the token of a maintainer only on request',
  async (subject) => {
    const { token } = await createToken('owner');
    expect(await outcomeOf(give('root', subject, 'hr/prod'))).toBe('token-extended');
    expect(await reveal(token)).toBe('access-denied');
    expect(await outcomeOf(give('root', subject, 'blog/prod'))).toBe('ok');
    expect(await outcomeOf(give('root', subject, 'hr/prod', true))).toBe('ok');
    expect(await reveal(token)).toBe('ok');
    // A file of rules can be applied again.
    expect(await outcomeOf(give('root', subject, 'hr/prod'))).toBe('ok');
  },
);

test('a token keeps its rights after its creator has lost them', async () => {
  const grant = grantOf('owner', 'consumer', 'hr/prod');
  await store(grantOf(deploy, 'consumer', 'hr/prod'), grant);
  const { token } = await createToken('owner');
  await changeAccess(api.member, [{ kind: 'revoke', grant }]);
  expect([await reveal('owner'), await reveal(token)]).toEqual(['access-denied', 'ok']);
});

test('a grant extends the token of an administrator', async () => {
  const { token } = await createToken('root');
  expect(await outcomeOf(give('hr', deploy, 'hr/prod'))).toBe('ok');
  expect(await reveal(token)).toBe('ok');
});

test('a token that a service created for itself is not extended', async () => {
  await give('owner', deploy, 'blog/', false, 'maintainer');
  const first = await createToken('owner');
  await createToken(first.token);
  await api.calls.call(Access.method.deleteToken, { id: first.id }, 'owner');
  expect(await outcomeOf(give('root', deploy, 'hr/prod'))).toBe('token-extended');
});

test('a service does not extend a token that was created in its name before it had the right', async () => {
  await give('owner', 'service:default/blog/a', 'blog/', false, 'maintainer');
  const first = await createToken('owner', 'blog/a');
  await createToken(first.token);
  await api.calls.call(Access.method.deleteToken, { id: first.id }, 'owner');
  await give('root', 'service:default/blog/a', 'hr/', false, 'maintainer');
  const { token } = await createToken('root', 'blog/a');
  expect(await outcomeOf(give(token, deploy, 'hr/prod'))).toBe('token-extended');
});

test('a request of a maintainer checks a limited number of tokens', async () => {
  await Promise.all(Array.from({ length: 51 }, () => createToken('root')));
  const edit = { edit: { case: 'give', value: { subject: deploy, role: 'viewer', environments: 'blog/' } } } as const;
  const request = { edits: Array.from({ length: 100 }, () => edit), dryRun: true };
  expect(await messageOf(api.calls.call(Access.method.change, request, 'owner'))).toContain('at most 5000 tokens');
  expect(await outcomeOf(api.calls.call(Access.method.change, request, 'root'))).toBe('ok');
});

test.each([0, 1, 2, 3, 4])('of a token and a wider grant at the same time, only one succeeds (%i turns apart)', async (turns) => {
  const giving = outcomeOf(give('root', deploy, 'hr/prod'));
  for (let turn = 0; turn < turns; turn++) await Promise.resolve();
  const outcomes = await Promise.all([giving, outcomeOf(createToken('owner'))]);
  expect(outcomes.filter((outcome) => outcome === 'ok')).toHaveLength(1);
});

test('several maintainers create tokens at the same time', async () => {
  const outcomes = await Promise.all(Array.from({ length: 10 }, () => outcomeOf(createToken('owner'))));
  expect(new Set(outcomes)).toEqual(new Set(['ok']));
});

test('the refusals name no token and no grant that the caller cannot see', async () => {
  const { id } = await createToken('owner');
  expect(await messageOf(give('root', deploy, 'hr/prod'))).toContain(
    `the token ${id} of default/blog/deploy, and its creator owner`,
  );
  expect(await messageOf(give('hr', 'service:*', 'hr/prod'))).not.toMatch(/blog|owner/);
  await give('root', deploy, 'hr/prod', true);
  expect(await messageOf(createToken('owner'))).not.toContain('hr/prod');
});

test('only a caller with the right grant for all namespaces lists the tokens of all of them', async () => {
  await createToken('owner');
  await api.calls.call(Access.method.createToken, { namespace: 'other', service: 'a' }, 'root');
  const { tokens } = await api.calls.call(Access.method.tokens, { namespace: '*' }, 'root');
  expect(tokens).toMatchObject([
    { namespace: 'default', service: 'blog/deploy' },
    { namespace: 'other', service: 'a' },
  ]);
  expect(await outcomeOf(api.calls.call(Access.method.tokens, { namespace: '*' }, 'owner'))).toBe('access-denied');
});
