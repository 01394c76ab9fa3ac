import { SecretHistory } from '@env-cli/environments';
import { environmentKeyBytes, EnvironmentRow } from '@env-cli/keyspace';
import { Environments, View } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { keepOperation, restoreOperation, setOperation, unsetOperation } from '../../testing/operations.ts';

const name = 'shop/prod';
const value = 'value-in-use';
let api: GuardedApi;
/** The revision at which KEY was plain. */
let revision: bigint;

beforeEach(async () => {
  api = await GuardedApi.start([
    grantOf('vi', 'viewer', 'shop/'),
    grantOf('ed', 'editor', 'shop/'),
    grantOf('dev', 'developer', 'shop/'),
  ]);
  await api.write('root', setOperation('shop/empty', {}));
  revision = await api.write('root', setOperation(name, { KEY: value, LEVEL: 'first-level' }));
  await api.write('root', setOperation(name, { LEVEL: 'second-level' }));
  await api.write('root', keepOperation(name, 'KEY', { secret: true }));
});
afterEach(() => api.close());

const { method } = Environments;
const reads: Readonly<Record<string, (caller: string, view: View) => Promise<unknown>>> = {
  Get: (caller, view) => api.calls.call(method.get, { name, options: { revision, view } }, caller),
  BatchGet: (caller, view) => api.calls.call(method.batchGet, { names: [name], options: { revision, view } }, caller),
  List: (caller, view) => api.calls.call(method.list, { prefix: 'shop/', options: { revision, view } }, caller),
  History: (caller, view) => api.calls.call(method.history, { name, options: { revision, view } }, caller),
  Diff: (caller, view) => api.calls.call(method.diff, { name, revision, otherName: 'shop/empty', options: { view } }, caller),
  Watch: (caller, view) => api.watched(caller, view),
};

describe.each(Object.entries(reads))('%s', (read, call) => {
  test(`${read} masks the earlier value of a secret, and shows the other earlier values`, async () => {
    for (const caller of ['vi', 'dev']) {
      const text = textOf(await call(caller, View.MASKED));
      expect(text).not.toContain(value);
      expect(text).toContain('first-level');
    }
    expect(api.events).toEqual([]);
  });

  test(`${read} with the full view shows the earlier value of a secret, and records a reveal`, async () => {
    expect(textOf(await call('dev', View.FULL))).toContain(value);
    expect(api.events).toContainEqual(
      expect.objectContaining({ principal: 'dev', verb: 'reveal', environments: [name], revision: Number(revision) }),
    );
  });

  test.each([
    ['deletes the secret', () => unsetOperation(name, 'KEY')],
    ['overwrites the secret with a plain value', () => setOperation(name, { KEY: 'x' }, false)],
    ['deletes the environment', () => ({ environment: name, action: { case: 'delete', value: {} } }) as const],
  ])(`${read} still masks the earlier value after an editor %s`, async (_what, operation) => {
    // The first read fills what the member remembers.
    await call('ed', View.MASKED);
    await api.write('ed', operation());
    await api.write('ed', setOperation(name, { OTHER: '1' }));
    const text = textOf(await call('ed', View.MASKED));
    expect(text).not.toContain(value);
    expect(text).toContain('first-level');
  });
});

test('a read at an earlier revision returns the variable as a secret, so that a copy is one too', async () => {
  const { environment } = await api.calls.call(method.get, { name, options: { revision, view: View.FULL } }, 'dev');
  expect(environment!.variables).toMatchObject([
    { name: 'KEY', secret: true, value },
    { name: 'LEVEL', secret: false },
  ]);
});

/** The names that differ between the earlier revision and an environment with a guess. */
async function differences(guess: string): Promise<string[]> {
  await api.write('ed', setOperation('shop/guess', { KEY: guess, LEVEL: 'first-level' }, false));
  const { variables } = await api.calls.call(method.diff, { name, revision, otherName: 'shop/guess' }, 'ed');
  return variables.map((variable) => variable.name);
}

test('a diff with an environment of an editor does not confirm a guess of the earlier value', async () => {
  expect([await differences(value), await differences('wrong')]).toEqual([['KEY'], ['KEY']]);
});

test('a rollback to the plain value of a secret needs the right reveal, also after the secret was deleted', async () => {
  const marked = await api.write('ed', setOperation(name, { LEVEL: 'third-level' }));
  expect(await outcomeOf(api.write('ed', restoreOperation(name, revision)))).toBe('access-denied');
  await api.write('ed', unsetOperation(name, 'KEY'));
  expect(await outcomeOf(api.write('ed', restoreOperation(name, revision)))).toBe('access-denied');
  expect(await outcomeOf(api.write('ed', restoreOperation(name, marked)))).toBe('ok');
  expect(await outcomeOf(api.write('dev', restoreOperation(name, revision)))).toBe('ok');
});

test('a search that reaches its limit continues where it stopped, and reads only new changes afterwards', async () => {
  const removed = await api.write('ed', unsetOperation(name, 'KEY'));
  for (let count = 0; count < 5; count++) await api.write('ed', setOperation(name, { COUNT: String(count) }));
  const history = new SecretHistory();
  const search = (changes: number) => {
    const { tables } = api.member;
    const row = new EnvironmentRow('default', name, tables.get('environments', environmentKeyBytes('default', name))!);
    const { from, secretUntil } = history.search(tables, row, Number(revision), { changes });
    return { isComplete: from <= revision, secretUntil: secretUntil.get('KEY') };
  };
  expect(search(4)).toEqual({ isComplete: false, secretUntil: undefined });
  expect(search(4)).toEqual({ isComplete: true, secretUntil: Number(removed) });
  await api.write('ed', setOperation(name, { COUNT: 'last' }));
  expect(search(1)).toEqual({ isComplete: true, secretUntil: Number(removed) });
});
