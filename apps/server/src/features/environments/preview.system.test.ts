import type { MessageInitShape } from '@bufbuild/protobuf';
import { Environments, type OperationSchema, Policies } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { childOperations, grantOperation, schemaPolicy, templateOperation } from '../../testing/link-operations.ts';
import { keepOperation, restoreOperation, setOperation } from '../../testing/operations.ts';
import { PlacedRegions } from '../../testing/placed-regions.ts';

type Operation = MessageInitShape<typeof OperationSchema>;
let api: GuardedApi;
const previewAs = (caller: string, ...operations: Operation[]) =>
  api.calls.call(Environments.method.preview, { write: { operations } }, caller);
const deletion = (environment: string): Operation => ({ environment, action: { case: 'delete', value: {} } });

beforeAll(async () => {
  api = await GuardedApi.start([
    grantOf('eve', 'editor', 'shop'),
    grantOf('dev', 'developer', 'own/'),
    grantOf('eve', 'editor', 'own/'),
  ]);
  await api.write('root', setOperation('shop', { KEY: 'right-guess' }, true), setOperation('shop', { A: '1' }));
});
afterAll(() => api.close());

test('a preview shows the changes that the history has after the write, and takes no revision', async () => {
  const operations = [setOperation('one', { A: '2' }), setOperation('two', { KEY: 'new-secret' }, true)];
  const { header, changes } = await previewAs('root', ...operations);
  expect(await api.write('root', ...operations)).toBe(header!.revision + 1n);
  const histories = await Promise.all(
    ['one', 'two'].map((name) => api.calls.call(Environments.method.history, { name }, 'root')),
  );
  expect(changes).toEqual(histories.map((history) => ({ ...history.changes[0], time: expect.anything() })));
  expect(textOf(changes)).not.toContain('new-secret');
});

test.each<[string, Operation[]]>([
  ['alone', []],
  ['after a deletion', [deletion('shop')]],
  ['after an unset', [{ environment: 'shop', action: { case: 'unset', value: { names: ['KEY'] } } }]],
])('without the right reveal, a right guess of a secret %s looks like a wrong one', async (_form, before) => {
  const shown = async (guess: string): Promise<string> =>
    textOf(
      (await previewAs('eve', ...before, setOperation('shop', { KEY: guess }, true))).changes.map(({ variables }) => variables),
    );
  expect(await shown('right-guess')).toBe(await shown('wrong'));
});

test('an equal value is no change if the caller can read it', async () => {
  expect((await previewAs('root', setOperation('shop', { KEY: 'right-guess' }, true))).changes).toEqual([]);
  expect((await previewAs('eve', setOperation('shop', { A: '1' }))).changes).toEqual([]);
});

test.each<[string, string, Operation]>([
  ['not-found', 'root', deletion('none')],
  ['invalid', 'root', setOperation('shop', { '1': '' })],
  ['too-large', 'root', setOperation('shop', { A: 'x'.repeat(300_000) })],
  ['already-exists', 'eve', { environment: 'shop', action: { case: 'create', value: {} } }],
  ['access-denied', 'eve', deletion('one')],
])('a preview and a write are both refused with %s', async (code, caller, operation) => {
  expect([await outcomeOf(previewAs(caller, operation)), await outcomeOf(api.write(caller, operation))]).toEqual([code, code]);
});

test('the preview of a rollback needs the right reveal, because it compares secrets', async () => {
  expect(await outcomeOf(previewAs('eve', { environment: 'shop', action: { case: 'restore', value: { revision: 1n } } }))).toBe(
    'access-denied',
  );
});

test('a preview masks each value with a part that is secret before the write', async () => {
  const plain = await api.write('root', setOperation('web', { K: 'top-secret', HOST: 'shown' }), grantOperation('web', ''));
  await api.write('root', keepOperation('web', 'K', { secret: true }));
  for (const unmark of [keepOperation('web', 'K', { secret: false }), restoreOperation('web', plain)]) {
    const { changes } = await previewAs(
      'root',
      unmark,
      templateOperation('web', 'COPY', '${K}'),
      templateOperation('web', 'NESTED', '${COPY|url}'),
      ...childOperations('web-child', 'web'),
      templateOperation('web-user', 'FAR', '${web:NESTED}'),
      templateOperation('web-user', 'URL', 'u-${web:HOST}'),
    );
    expect(changes.flatMap(({ variables }) => variables.flatMap(({ after }) => after?.value ?? []))).toEqual([
      'shown',
      'u-shown',
    ]);
    expect(textOf(changes)).not.toContain('top-secret');
  }
});

test('a preview checks no rule on a secret that the caller can neither reveal nor has sent', async () => {
  await api.write(
    'root',
    setOperation('own/base', { PIN: '1' }),
    grantOperation('own/base', ''),
    ...childOperations('team/a', 'own/base'),
    setOperation('team/a', { PIN: '4711' }, true),
  );
  const policy = schemaPolicy('pool', '', { variables: [{ name: 'POOL', allowed: ['1'] }] });
  await api.calls.call(Policies.method.put, { policy }, 'root');
  const probe = templateOperation('own/base', 'POOL', '${PIN}');
  expect(await outcomeOf(previewAs('dev', probe))).toBe('ok');
  expect(await outcomeOf(previewAs('root', probe))).toBe('schema-violation');
  expect(await outcomeOf(api.write('dev', probe))).toBe('schema-violation');
  expect(await outcomeOf(previewAs('eve', setOperation('own/base', { POOL: '2' }, true)))).toBe('schema-violation');

  // The result for an equal secret of the caller must not count for the hidden one.
  await api.write('dev', ...childOperations('own/guess', 'own/base'), setOperation('own/guess', { PIN: '4711' }, true));
  const write = { operations: [probe], freezeDependents: true };
  expect((await api.calls.call(Environments.method.preview, { write }, 'dev')).dependents).toMatchObject({ frozen: 1 });
});

test('a preview that exceeds one response names each environment, and omits variables', async () => {
  const variables = Object.fromEntries(Array.from({ length: 7 }, (_, at) => [`V${at}`, 'x'.repeat(250_000)]));
  for (const name of ['big-1', 'big-2']) await api.write('root', setOperation(name, variables));
  const { changes, truncated } = await previewAs('root', deletion('big-1'), deletion('big-2'));
  expect([changes.map((change) => change.variables.length), truncated]).toEqual([[7, 0], true]);
  const replaced = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, `${value}y`]));
  expect((await previewAs('root', setOperation('big-1', replaced))).truncated).toBe(true);
});

test('a preview works at a copy and through the home, and refuses a write with two homes', async () => {
  const regions = await PlacedRegions.start(['eu', 'us']);
  try {
    await regions.place('copied/');
    await regions.place('remote/', { copies: [] });
    await regions.place('shared/', { merge: 'variable' });
    for (const [name, home] of [['copied/a'], ['remote/a', 'eu'], ['shared/a']] as const) {
      await regions.set('us', name, 'old', { home });
      const { changes } = await regions.call('us', 'preview', {
        write: { operations: [setOperation(name, { A: 'new' })], home },
      });
      expect(changes).toMatchObject([{ variables: [{ before: { value: 'old' }, after: { value: 'new' } }] }]);
      expect(await regions.value('us', name, { home })).toBe('old');
    }
    await expect(
      regions.call('us', 'preview', { write: { operations: ['copied/a', 'local'].map(deletion) } }),
    ).rejects.toMatchObject({ reason: 'SEVERAL_HOMES' });
  } finally {
    await regions.close();
  }
});
