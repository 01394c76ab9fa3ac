import { Access, Clouds, Mirrors } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import type { Refused } from '../errors/refusal.ts';
import { rpcStatusOf } from '../errors/status.ts';
import { AccessControl } from './access-control.ts';

let api: GuardedApi;
beforeAll(async () => {
  api = await GuardedApi.start([grantOf('lead', 'maintainer', 'shop/dev', ['file/srv/'])]);
});
afterAll(() => api.close());

const text = 'x;touch pwned;';
const target = { provider: { case: 'file', value: { directory: '/srv/a' } } } as const;

test.each([
  ['CanI', () => api.calls.call(Access.method.canI, { verb: 'read', environment: text, subject: 'bob' }, 'dev')],
  ['Mirrors.Create', () => api.calls.call(Mirrors.method.create, { mirror: { name: 'm', prefix: text, target } }, 'dev')],
  ['Clouds.Compare', () => api.calls.call(Clouds.method.compare, { name: 'a', environment: text }, 'dev')],
  ['Clouds.Import', () => api.calls.call(Clouds.method.import, { name: text }, 'dev')],
])('%s refuses an invalid name before a denial records it', async (_method, call) => {
  expect(await outcomeOf(call())).toBe('invalid');
  expect(api.calls.modules.get(AccessControl).denials.newest()).toEqual([]);
});

test('the denial of a mirror says that its prefix selects more than the environment of the grant', async () => {
  const error = await api.calls
    .call(Mirrors.method.create, { mirror: { name: 'm', prefix: 'shop/dev', target } }, 'lead')
    .catch((refused: unknown) => refused);
  expect(rpcStatusOf((error as Refused).refusal).message).toContain('all names that start with shop/dev (such as shop/dev2)');
});

test('a grant to a group with a space applies to the group as members encode it', async () => {
  const subject = 'group:corp/Shop Team';
  await api.calls.call(
    Access.method.change,
    { edits: [{ edit: { case: 'give', value: { subject, role: 'viewer', environments: 'shop/' } } }] },
    'root',
  );
  const rights = api.calls.modules.get(AccessControl).rightsOf({ principal: 'corp:carol', groups: ['corp/Shop%20Team'] });
  expect(rights.allows('read', { namespace: 'default', name: 'shop/prod' })).toBe(true);
  expect((await api.calls.call(Access.method.show, { subject }, 'root')).grants).toHaveLength(1);
  expect(await api.calls.call(Access.method.canI, { verb: 'read', environment: 'shop/', subject }, 'root')).toMatchObject({
    allowed: true,
  });
});
