import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { Cluster, FindingKindSchema, Policies, type PoliciesCheckResponse, type PolicySchema, VariableType } from '@env-cli/wire';
import { afterAll, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import {
  childOperations,
  grantOperation,
  revokeOperation,
  schemaPolicy,
  templateOperation,
} from '../../testing/link-operations.ts';
import { keepOperation, setOperation } from '../../testing/operations.ts';

type Policy = MessageInitShape<typeof PolicySchema>;
const dayMs = 86_400_000;
const api = await GuardedApi.start([grantOf('eve', 'viewer', 'pay/prod'), grantOf('max', 'maintainer', 'pay/')]);
afterAll(() => api.close());

const put = (policy: Policy, caller = 'root') => api.calls.call(Policies.method.put, { policy }, caller);
const remove = (name: string, caller = 'root') => api.calls.call(Policies.method.delete, { name }, caller);
async function pagesOf(scope: string, caller = 'root', candidate?: Policy): Promise<PoliciesCheckResponse[]> {
  const pages: PoliciesCheckResponse[] = [];
  const request = { scope, ...(candidate && { candidate }) };
  do
    pages.push(await api.calls.call(Policies.method.check, { ...request, pageToken: pages.at(-1)?.nextPageToken ?? '' }, caller));
  while (pages.at(-1)!.nextPageToken !== '');
  return pages;
}
const findingsOf = async (...request: Parameters<typeof pagesOf>): Promise<string[]> =>
  (await pagesOf(...request)).flatMap(({ findings }) =>
    findings.map(
      ({ environment, variable, kind, problem }) =>
        `${environment} ${variable} ${FindingKindSchema.values[kind]!.localName} ${problem}`,
    ),
  );

const rules = [
  { name: 'PIN', type: VariableType.NUMBER, max: '200' },
  { name: 'HOST', required: true },
];
const pay = schemaPolicy('pay', 'pay/', { closed: true, partial: ['pay/base'], variables: rules });

test('Check lists the violations of a candidate and of a stored schema, which then refuses writes', async () => {
  await api.write('root', setOperation('pay/base', { TYPO: '1' }), setOperation('pay/prod', { PIN: '4711' }, true));
  await api.write('root', setOperation('pay/prod-2', { HOST: 'a' }), setOperation('payroll', { PIN: '999' }));
  const expected = [
    'pay/base TYPO VIOLATION is not in the schema',
    'pay/prod HOST VIOLATION is required',
    'pay/prod PIN VIOLATION must be at most 200',
  ];
  expect(await findingsOf('', 'root', pay)).toEqual(expected);
  expect(api.events).toMatchObject([{ verb: 'reveal', method: 'Policies/Check', environments: ['pay/prod'] }]);
  expect(await findingsOf('')).toEqual([]);
  expect([await put(pay, 'max'), await put(pay, 'max')]).toMatchObject([{ changed: true }, { changed: false }]);
  expect(await findingsOf('')).toEqual(expected);
  expect(await pagesOf('pay/prod')).toMatchObject([{ checked: 1 }]);
  expect(await findingsOf('', 'eve')).toEqual([expected[1], 'pay/prod PIN VIOLATION does not meet its rule']);
  expect(await outcomeOf(api.write('root', setOperation('pay/prod', { PIN: '201' })))).toBe('schema-violation');
});

test('Check reports a doubtful secret apart from the findings, and only to a caller who can reveal it', async () => {
  await put(schemaPolicy('pay', 'pay/prod', { variables: [{ name: 'HOST', type: VariableType.URL }] }));
  await api.write('root', setOperation('pay/prod', { HOST: 'db:5432' }, true));
  expect(await pagesOf('pay/prod')).toMatchObject([{ findings: [], doubts: [{ variable: 'HOST' }] }]);
  expect(await pagesOf('pay/prod', 'eve')).toMatchObject([{ findings: [], doubts: [] }]);
  await put(pay);
});

test('neither List nor a refusal shows a scope that the caller cannot read', async () => {
  await put(schemaPolicy('other', 'merger/', {}));
  expect((await api.calls.call(Policies.method.list, {}, 'eve')).policies).toMatchObject([
    { name: 'pay', kind: { value: { partial: [], variables: rules.toReversed() } } },
  ]);
  const taken = schemaPolicy('other', 'pay/', {});
  for (const call of [() => put(taken, 'max'), () => pagesOf('', 'max', taken)])
    await expect(call()).rejects.toMatchObject({ refusal: { code: 'invalid', problem: expect.not.stringContaining('/') } });
  await expect(remove('other', 'max')).rejects.toMatchObject({
    refusal: { code: 'access-denied', verb: 'grant', environments: [] },
  });
  expect([await remove('other'), await remove('other')]).toMatchObject([{ changed: true }, { changed: false }]);
});

test.each([
  ['a backreference', { pattern: String.raw`(a)\1` }],
  ['a large pattern', { pattern: 'a{1000}' }],
  ['a negative age', { maxAge: durationFromMs(-1) }],
  ['a bound without a type', { min: '1' }],
])('Put and Check refuse a rule with %s', async (_what, rule) => {
  const policy = schemaPolicy('bad', '', { variables: [{ name: 'A', ...rule }] });
  expect([await outcomeOf(put(policy)), await outcomeOf(pagesOf('', 'root', policy))]).toEqual(['invalid', 'invalid']);
});

test('the refusal of a bound names its setting', async () => {
  const policy = schemaPolicy('bad', '', { variables: [{ name: 'A', min: '1' }] });
  await expect(put(policy)).rejects.toMatchObject({ refusal: { code: 'invalid', setting: 'min' } });
});

test('List returns each policy once over several pages', async () => {
  for (let n = 10; n < 55; n++) await put(schemaPolicy(`many-${n}`, 'many/', {}));
  const first = await api.calls.call(Policies.method.list, { environment: 'many/a' }, 'root');
  const second = await api.calls.call(Policies.method.list, { environment: 'many/a', pageToken: first.nextPageToken }, 'root');
  expect([first.policies.length, second.policies.length, second.nextPageToken]).toEqual([40, 5, '']);
});

test('a page of Check ends within an environment with long matches, and no finding is lost or repeated', async () => {
  const names = ['A', 'B', 'C'];
  const values = Object.fromEntries(names.map((name) => [name, 'a'.repeat(4_096)]));
  await api.write('root', setOperation('slow/a', values), setOperation('slow/b', values));
  for (const policy of ['one', 'two'])
    await put(schemaPolicy(policy, 'slow/', { variables: names.map((name) => ({ name, pattern: 'b' })) }));
  const pages = await pagesOf('slow/');
  const all = pages.flatMap(({ findings }) =>
    findings.map(({ environment, policy, variable }) => environment + policy + variable),
  );
  expect([all.length, new Set(all).size, pages.reduce((sum, { checked }) => sum + checked, 0)]).toEqual([12, 12, 2]);
  expect(Math.max(...pages.map(({ findings }) => findings.length))).toBe(1);
});

test('Check reports frozen environments, and values that have expired or expire within 14 days', async () => {
  const variables = [-3.5, 5.5, 15].map((days, n) => ({
    name: `V${n}`,
    value: 'a',
    expireTime: timestampFromMs(Date.now() + days * dayMs),
  }));
  await api.write(
    'root',
    { environment: 'dates', action: { case: 'create', value: { variables } } },
    grantOperation('dates', ''),
  );
  await api.write('root', ...childOperations('cold', 'dates'));
  await api.write('root', revokeOperation('dates', ''));
  expect(await findingsOf('cold')).toEqual([
    expect.stringContaining('FROZEN cold inherits from dates'),
    'cold V0 EXPIRED expired 3 days ago',
    'cold V1 EXPIRING expires in 5 days',
  ]);
});

test('only a new value in its origin makes a value young, and a compaction leaves a lower bound', async () => {
  const writeBefore = (days: number, ...operations: ReturnType<typeof setOperation>[]) => {
    api.member.nowMs = Date.now() - (days + 0.5) * dayMs;
    return api.write('root', ...operations);
  };
  await writeBefore(
    100,
    setOperation('db', { FIRST: 'a', KEY: 'b', NEW: 'c', OWN: 'd' }, true),
    setOperation('db', { MARKED: 'e' }, false),
  );
  await writeBefore(80, setOperation('db', { SOON: 'f' }, true), grantOperation('db', ''));
  await writeBefore(9, keepOperation('db', 'KEY', { comment: 'new' }), keepOperation('db', 'MARKED', { secret: true }));
  await writeBefore(
    8,
    setOperation('db', { NEW: 'g' }),
    ...childOperations('app', 'db'),
    templateOperation('app', 'URL', '${NEW}${KEY}'),
  );
  const revision = await writeBefore(7, setOperation('app', { OWN: 'd' }));
  const variables = ['FIRST', 'KEY', 'MARKED', 'NEW', 'OWN', 'SOON', 'URL'].map((name) => ({
    name,
    maxAge: durationFromMs(90 * dayMs),
  }));
  await put(schemaPolicy('ages', 'app', { variables }));
  const old = ['FIRST', 'KEY', 'MARKED', 'OWN', 'URL'].map((name) => `app ${name} OLD is 100 days old, and the limit is 90 days`);
  expect(await findingsOf('app')).toEqual(old.toSpliced(4, 0, 'app SOON EXPIRING is 80 days old, and the limit is 90 days'));
  await api.calls.call(Cluster.method.compact, { revision }, 'root');
  expect((await findingsOf('app')).slice(0, 2)).toEqual([
    old[0],
    expect.stringContaining('KEY AGE_UNKNOWN is at least 8 days old'),
  ]);
});
