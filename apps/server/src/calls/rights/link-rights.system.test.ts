import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { Access, AccessAuditRequestSchema, Environments, Policies, View } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { readHistory } from '../../features/audit/read-history.ts';
import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf, textOf } from '../../testing/guarded-api.ts';
import {
  childOperations,
  grantOperation,
  revokeOperation,
  schemaPolicy,
  templateOperation,
} from '../../testing/link-operations.ts';
import { setOperation } from '../../testing/operations.ts';
import { RecordFilter } from '../audit/record-filter.ts';
import type { Refused } from '../errors/refusal.ts';

const api = await GuardedApi.start([
  grantOf('app', 'consumer', 'pay/prod'),
  grantOf('ed', 'editor', 'pay/'),
  grantOf('max', 'maintainer', 'pay/'),
  grantOf('dba', 'maintainer', 'db'),
]);
afterAll(() => api.close());
const { method } = Environments;
const full = { name: 'pay/prod', options: { view: View.FULL } };

beforeAll(async () => {
  const key = { name: 'KEY', value: 'right', secret: true, expireTime: timestampFromMs(4e12) };
  await api.write(
    'root',
    setOperation('db', { PASSWORD: 'right', ADMIN: 'right' }, true),
    grantOperation('db', 'pay/', 'PASSWORD'),
    setOperation('hosts', { HOST: 'h' }, false),
    grantOperation('hosts', ''),
    { environment: 'pay/base', action: { case: 'create', value: { variables: [key] } } },
    grantOperation('pay/base', 'pay/'),
    setOperation('pay/extra', {}),
    grantOperation('pay/extra', 'pay/'),
    ...childOperations('pay/prod', 'pay/base', 'pay/extra'),
    templateOperation('pay/prod', 'URL', '${db:PASSWORD}@${hosts:HOST}'),
    templateOperation('pay/prod', 'SAME', '${KEY}'),
    templateOperation('pay/prod-2', 'URL', '${db:PASSWORD}'),
  );
  // The secret already violates this rule, so a write of an equal value would add no violation.
  await api.calls.call(
    Policies.method.put,
    { policy: schemaPolicy('prod', 'pay/prod', { variables: [{ name: 'KEY', pattern: '[0-9]+' }] }) },
    'root',
  );
});

test.each<[string, () => Promise<unknown>]>([
  ['Get', () => api.calls.call(method.get, full, 'app')],
  ['History', () => api.calls.call(method.history, full, 'app')],
  ['Watch', () => api.watched('app', View.FULL)],
])('%s of a dependent records each origin of its secret parts once', async (_method, read) => {
  api.events.length = 0;
  await read();
  expect(api.events).toMatchObject([
    { environments: ['pay/prod'] },
    ...['pay/base', 'db'].map((origin) => ({
      verb: 'reveal',
      principal: 'app',
      environments: [origin],
      object: 'through pay/prod',
    })),
  ]);
});

test.each([
  ['app', '', 'db', ['pay/prod'], 0],
  ['max', '', 'db', ['pay/prod', 'pay/prod-2'], 0],
  ['ed', '', 'db', [], 0],
  ['app', '', 'hosts', [], 0],
  ['dba', 'max', 'db', [], 2],
])(
  'CanI by %s about "%s" finds secrets of %s in %j and %i hidden dependents',
  async (caller, subject, environment, dependents, hiddenDependents) => {
    const response = await api.calls.call(Access.method.canI, { verb: 'reveal', environment, subject }, caller);
    expect(response).toMatchObject({ allowed: false, dependents, hiddenDependents, dependentsTruncated: false });
  },
);

test.each([
  ['pay/prod', 'KEY'],
  ['pay/prod', 'SAME'],
  ['pay/base', 'KEY'],
  ['pay/extra', 'KEY'],
])('an editor gets the same preview for a right and a wrong guess in %s of %s', async (environment, name) => {
  const previewOf = (guess: string): Promise<string> =>
    api.calls.call(method.preview, { write: { operations: [setOperation(environment, { [name]: guess }, true)] } }, 'ed').then(
      ({ changes, dependents }) => textOf([changes.map(({ variables }) => variables), dependents]),
      (error: Refused) => textOf(error.refusal),
    );
  expect(await previewOf('right')).toBe(await previewOf('wrong'));
});

const diffOf = async (guess: string): Promise<string[]> => {
  await api.write('ed', setOperation('pay/guess', { KEY: guess, SAME: guess }, true));
  const { variables } = await api.calls.call(method.diff, { name: 'pay/prod', otherName: 'pay/guess' }, 'ed');
  return variables.map(({ name, before }) => textOf([name, before?.valueBytes, before?.valueHash, before?.template?.text]));
};

test('a diff does not show an editor whether a guess equals an inherited secret or a template', async () => {
  const concealed = ['KEY', 'SAME', 'URL'].map((name) => textOf([name, '0', '', null]));
  expect([await diffOf('right'), await diffOf('wrong')]).toEqual([concealed, concealed]);
});

test('a refused link does not show whether its source or its variable exists, and a dependent passes nothing on', async () => {
  for (const reference of ['db:ADMIN', 'db:MISSING', 'missing:ADMIN'])
    expect(await outcomeOf(api.write('max', templateOperation('pay/new', 'A', `\${${reference}}`)))).toBe('link-not-granted');
  await api.write('max', grantOperation('pay/prod-2', ''));
  for (const operations of [childOperations('out', 'pay/prod-2'), [templateOperation('out', 'A', '${pay/prod-2:URL}')]])
    expect(await outcomeOf(api.write('root', ...operations))).toBe('link-not-granted');
});

test('the audit log shows changes of link grants, and the source of an inherited change', async () => {
  await api.write('dba', setOperation('db', { PASSWORD: 'next' }));
  await api.write('dba', revokeOperation('db', 'pay/'));
  const search = async (filter: object): Promise<string[]> => {
    const found: string[] = [];
    for await (const records of readHistory(api.member, new RecordFilter(create(AccessAuditRequestSchema, filter))))
      found.push(...records.map(({ principal, object }) => `${principal}: ${object}`));
    return found;
  };
  expect(await search({ verb: 'grant', environment: 'db' })).toEqual([
    'root: give link grant for pay/ of PASSWORD',
    'dba: revoke link grant for pay/ of PASSWORD',
  ]);
  // The new password, and the freeze.
  expect(await search({ environment: 'pay/prod' })).toEqual(['root: ', 'dba: caused by db', 'dba: caused by db']);
});
