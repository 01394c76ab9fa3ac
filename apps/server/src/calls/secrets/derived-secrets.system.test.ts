import { Cluster, Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { childOperations, grantOperation, revokeOperation, templateOperation } from '../../testing/link-operations.ts';
import { keepOperation, restoreOperation, setOperation, unsetOperation } from '../../testing/operations.ts';

const { method } = Environments;
const [name, value] = ['shop/a', 'value-in-use'];
const mark = keepOperation('base', 'KEY', { secret: true });
const inherit = childOperations(name, 'base');
let api: GuardedApi;

beforeEach(async () => {
  api = await GuardedApi.start([grantOf('ed', 'editor', 'shop/'), grantOf('dev', 'developer', 'shop/')]);
  await api.write('root', setOperation('base', { KEY: value, LEVEL: 'plain-level' }), grantOperation('base', ''));
});
afterEach(() => api.close());

/** The masked reads that show a string. */
async function readsWith(text: string, caller: string, revision: bigint): Promise<string[]> {
  const options = { revision };
  const responses = {
    get: await api.calls.call(method.get, { name, options }, caller),
    batchGet: await api.calls.call(method.batchGet, { names: [name], options }, caller),
    list: await api.calls.call(method.list, { prefix: 'shop/', options }, caller),
    history: await api.calls.call(method.history, { name }, caller),
    diff: await api.calls.call(method.diff, { name, revision, otherName: 'shop/none' }, caller),
    watch: await api.watched(caller),
    explain: await api.calls.call(method.explain, { name, variable: 'KEY', options }, caller),
  };
  return Object.entries(responses).flatMap(([read, response]) => (textOf(response).includes(text) ? [read] : []));
}

test.each([
  ['an override', inherit, [setOperation(name, { KEY: 'own' })]],
  ['the removal of the parent', inherit, childOperations(name)],
  ['a deletion', inherit, [{ environment: name, action: { case: 'delete', value: {} } } as const]],
  [
    'the removal of nested templates',
    [
      templateOperation(name, 'PART', '${base:KEY}'),
      templateOperation(name, 'KEY', 'u${PART}'),
      templateOperation(name, 'L', '${base:LEVEL}'),
    ],
    ['KEY', 'PART', 'L'].map((variable) => unsetOperation(name, variable)),
  ],
])('a mark hides the earlier value of a former dependent after %s', async (_how, link, unlink) => {
  const revision = await api.write('root', ...link);
  await api.write('root', ...unlink);
  expect(await readsWith(value, 'ed', revision)).toHaveLength(6);
  await api.write('root', mark);
  for (const caller of ['ed', 'dev']) expect(await readsWith(value, caller, revision)).toEqual([]);
  expect(api.events).toEqual([]);
  expect(textOf(await api.calls.call(method.get, { name, options: { revision, view: View.FULL } }, 'dev'))).toContain(value);
  expect(api.events).toMatchObject([name, 'base'].map((each) => ({ principal: 'dev', verb: 'reveal', environments: [each] })));

  await api.write('root', unsetOperation('base', 'KEY'));
  expect(await readsWith(value, 'ed', revision)).toEqual([]);
  expect(await readsWith('plain-level', 'ed', revision)).toHaveLength(6);
  expect(await outcomeOf(api.write('ed', restoreOperation(name, revision)))).toBe('access-denied');
});

test('a mark hides a removed template in the environment of its part', async () => {
  const revision = await api.write('root', setOperation(name, { KEY: value }), templateOperation(name, 'URL', 'u${KEY}'));
  await api.write('root', unsetOperation(name, 'URL'));
  await api.write('root', keepOperation(name, 'KEY', { secret: true }));
  expect(await readsWith(value, 'ed', revision)).toEqual([]);
});

test('a secret that began and ended while a dependent was frozen is hidden in its history', async () => {
  await api.write('root', ...inherit);
  await api.write('root', revokeOperation('base', ''));
  await api.write('root', mark);
  const revision = await api.write('root', unsetOperation('base', 'KEY'));
  await api.write('root', ...childOperations(name));
  expect(await readsWith(value, 'ed', revision)).toEqual([]);
});

test('a compaction of the mark that a frozen dependent missed shows no secret, and hides no other value', async () => {
  await api.write('root', ...inherit);
  await api.write('root', revokeOperation('base', ''));
  await api.write('root', mark);
  const revision = await api.write('root', unsetOperation('base', 'KEY'));
  await api.write('root', unsetOperation('base', 'LEVEL'), ...childOperations(name));
  await api.calls.call(Cluster.method.compact, { revision }, 'root');
  const { environment } = await api.calls.call(method.get, { name, options: { revision } }, 'ed');
  expect(environment!.variables.map((variable) => variable.value)).toEqual([undefined, 'plain-level']);
});

test('a watch gets the plain override of an inherited value that became a secret', async () => {
  await api.write('root', ...inherit);
  await api.write('root', setOperation(name, { KEY: 'own' }));
  await api.write('root', mark);
  const { before, after } = (await api.watched('ed')).at(-1)!.variables[0]!;
  expect([before!.value, after!.value]).toEqual([undefined, 'own']);
});
