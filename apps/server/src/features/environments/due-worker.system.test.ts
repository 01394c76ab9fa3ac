import { limitsOf, nextDue, readIntegrity, wholeEntryRows } from '@env-cli/environments';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import { child, grant, LinkedApi, set } from '../../testing/linked-api.ts';

let root: LinkedApi;
const names = Array.from({ length: 350 }, (_, at) => `app/${1_000 + at}`);
const sample = (): Promise<unknown[]> =>
  Promise.all([0, 99, 100, 250, 349].map(async (at) => (await root.values(names[at]!))['A']));
const propose = (body: Parameters<typeof internalProposal>[0]) =>
  root.api.member.propose(internalProposal(body, { principal: 'root' }), Infinity);

beforeEach(async () => {
  root = await LinkedApi.start();
  await root.write([set('base', { A: '0' }), grant('base')]);
  for (let at = 0; at < names.length; at += 100) await root.write(names.slice(at, at + 100).map((name) => child(name, 'base')));
});
afterEach(() => root.api.close());

test('a write changes 100 dependents, and two due workers change each of the others once, in the name of its author', async () => {
  for (const A of ['0', '1'])
    expect(await root.refusalOf([set('base', { A })], { atomic: true })).toMatch(/^too-many-dependents/);
  const { revision, dependents } = await root.write([set('base', { A: '1' })], { reason: 'why' });
  expect([dependents, await sample()]).toMatchObject([{ changed: 100, pending: true }, ['1', '1', '0', '0', '0']]);
  await Promise.all([root.resolve(), root.resolve()]);
  expect(await sample()).toEqual(['1', '1', '1', '1', '1']);
  const last = (await root.api.watched('root')).at(-1);
  expect(last).toMatchObject({
    revision: revision + 3n,
    principal: 'root',
    reason: 'why',
    causes: [{ environment: 'base', revision }],
  });
});

test('a source that changes before each step reaches its last dependent, and then the earlier ones again', async () => {
  for (const A of ['1', '2', '3']) {
    await root.write([set('base', { A })]);
    const { list, after } = nextDue(root.api.member.tables)!;
    await propose({ kind: 'resolve', list, after, checks: [] });
  }
  expect(await sample()).toEqual(['3', '3', '1', '2', '3']);
  await root.resolve();
  expect([await sample(), nextDue(root.api.member.tables)]).toEqual([['3', '3', '3', '3', '3'], null]);
});

test('a late dependent that violates its schema is frozen with an alarm, until the schema changes', async () => {
  const alarms = (): string[] => readIntegrity(root.api.member.tables).alarms.map(({ kind }) => kind);
  await root.schema({ A: { allowed: ['0'] } }, { scope: names[250]! });
  await root.write([set('base', { A: '1' })]);
  await root.resolve();
  expect([await sample(), root.frozen, alarms()]).toEqual([['1', '1', '1', '0', '1'], [names[250]], ['frozen']]);
  await root.schema({ A: { allowed: ['1'] } }, { scope: names[250]! });
  await root.resolve();
  expect([await sample(), root.frozen, alarms()]).toEqual([['1', '1', '1', '1', '1'], [], []]);
});

test('a propagation waits at the quota with one warning, and continues below it', async () => {
  const limits = limitsOf(root.api.member.tables);
  await root.write([set('base', { A: '1' })]);
  await propose({ kind: 'set-limits', limits: { ...limits, quotaBytes: 1 } });
  await root.resolve();
  expect(root.warnings).toEqual([{ namespace: 'default', source: 'base', why: 'no-space' }]);
  await propose({ kind: 'set-limits', limits });
  await root.resolve();
  expect((await sample()).at(-1)).toBe('1');
});

test('a write whose dependents do not fit beside other commands reserves a whole entry', async () => {
  const reserved: unknown[] = [];
  root.api.member.tamper = (proposal) => (reserved.push(proposal.rows), proposal);
  const results = await Promise.all(Array.from({ length: 9 }, (_, at) => root.write([set('base', { [`B${at}`]: '' })])));
  expect(results.map(({ dependents }) => dependents!.changed)).toEqual(results.map(() => 100));
  expect(reserved).toContain(wholeEntryRows);
});

test('a write that creates too many children is too large, and blames none of them', async () => {
  expect(await root.refusalOf(names.slice(0, 200).map((name) => child(`${name}-new`, 'base')))).toMatch(/^too-large: operations/);
});
