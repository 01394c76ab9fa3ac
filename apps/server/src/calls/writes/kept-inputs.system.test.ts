import { encodeCommand } from '@env-cli/environments';
import { Environments, Sessions, VariableType, View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import { keepOperation, restoreOperation, setOperation } from '../../testing/operations.ts';

const name = 'shop/prod';
const value = 'value-in-use';
let api: GuardedApi;

beforeEach(async () => {
  api = await GuardedApi.start([grantOf('ed', 'editor', 'shop/')]);
});
afterEach(() => api.close());

async function stored(): Promise<unknown> {
  const { environment } = await api.calls.call(Environments.method.get, { name, options: { view: View.FULL } }, 'root');
  return environment!.variables[0];
}

const marks = [undefined, false, true] as const;
test.each(marks.flatMap((before) => marks.map((after) => [before, after] as const)))(
  'a variable that was written with the mark %s keeps its value in a write with the mark %s',
  async (before, after) => {
    await api.write('root', setOperation(name, { KEY: value }, before));
    const operation = keepOperation(name, 'KEY', { comment: 'why', ...(after === undefined ? {} : { secret: after }) });
    const revision = await api.write('root', operation);
    expect(await stored()).toMatchObject({ value, comment: 'why', secret: after ?? before ?? false });
    // The same write again changes nothing.
    expect(await api.write('root', operation)).toBe(revision);
  },
);

test('an editor marks and comments a variable, and the command does not contain the value in plain text', async () => {
  await api.write('root', setOperation(name, { KEY: value }, false));
  const commands: Buffer[] = [];
  api.member.tamper = (proposal) => {
    commands.push(Buffer.from(encodeCommand({ ...proposal, requestId: { member: 0, startNonce: 0, counter: 0 } })));
    return proposal;
  };
  await api.write('ed', keepOperation(name, 'KEY', { secret: true }));
  await api.write('ed', keepOperation(name, 'KEY', { comment: 'why' }));
  expect(await stored()).toMatchObject({ value, secret: true, comment: 'why' });
  expect(commands.length).toBeGreaterThan(1);
  expect(commands.filter((command) => command.includes(value))).toEqual([]);
});

test.each([
  ['removes the mark', { secret: false }],
  ['tests a type', { type: VariableType.NUMBER }],
])('a write that keeps a value and %s needs the right reveal', async (_what, properties) => {
  await api.write('root', setOperation(name, { KEY: '42' }, true));
  expect(await outcomeOf(api.write('ed', keepOperation(name, 'KEY', properties)))).toBe('access-denied');
  expect(await outcomeOf(api.write('root', keepOperation(name, 'KEY', properties)))).toBe('ok');
});

test.each([
  ['a type that the value does not have', [keepOperation(name, 'KEY', { type: VariableType.NUMBER })], 'invalid'],
  ['a missing variable', [keepOperation(name, 'OTHER', { secret: true })], 'invalid'],
  ['a missing environment', [keepOperation('shop/none', 'KEY', { secret: true })], 'not-found'],
  ['a value', [keepOperation(name, 'KEY', { value: 'x' })], 'invalid'],
  ['an earlier set', [setOperation(name, { KEY: 'x' }), keepOperation(name, 'KEY', {})], 'invalid'],
  ['an earlier restore', [restoreOperation(name, 1n), keepOperation(name, 'KEY', {})], 'invalid'],
])('keep_value with %s is refused and changes nothing', async (_what, operations, code) => {
  await api.write('root', setOperation(name, { KEY: value }, true));
  expect(await outcomeOf(api.write('root', ...operations))).toBe(code);
  expect(await stored()).toMatchObject({ value, secret: true });
});

test('a kept value does not overwrite a value that was written in the meantime', async () => {
  await api.write('root', setOperation(name, { KEY: value }));
  const propose = api.member.propose.bind(api.member);
  api.member.propose = async (proposal, deadline) => {
    api.member.propose = propose;
    await api.write('root', setOperation(name, { KEY: 'newer' }));
    return await propose(proposal, deadline);
  };
  expect(await outcomeOf(api.write('root', keepOperation(name, 'KEY', { secret: true })))).toBe('kept-value-changed');
  expect(await stored()).toMatchObject({ value: 'newer', secret: false });
});

test('a retry in a session gets its first result, also after the value has changed', async () => {
  await api.write('root', setOperation(name, { KEY: value }));
  const sessionId = new Uint8Array(16).fill(7);
  await api.calls.call(Sessions.method.open, { sessionId }, 'root');
  const request = {
    operations: [keepOperation(name, 'KEY', { secret: true })],
    session: { sessionId, sequence: 1n, firstIncomplete: 1n },
  };
  await api.calls.call(Environments.method.write, request, 'root');
  await api.write('root', setOperation(name, { KEY: 'newer' }));
  expect(await api.calls.call(Environments.method.write, request, 'root')).toMatchObject({ replayed: true });
  expect(await stored()).toMatchObject({ value: 'newer', secret: true });
});
