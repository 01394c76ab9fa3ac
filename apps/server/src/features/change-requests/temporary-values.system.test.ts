import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import { ChangeRequests, FindingKind, Policies, VariableType } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { child, grant, type Operation, remove, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const minuteMs = 60_000;
let app: ProtectedApi;

const forMinute = (values: Parameters<typeof set>[1], name = 'app/dev') =>
  app.writeAs('max', [set(name, values)], { temporarySeconds: 60n });
const levelOf = async (name = 'app/dev'): Promise<string | undefined> => (await app.values(name))['LEVEL'];
const listed = async (caller = 'vic') =>
  (await app.api.calls.call(ChangeRequests.method.list, { temporaryValues: true }, caller)).temporaryValues;
const definitions = async (name = 'app/dev') => (await app.get(name)).variables.map((each) => ({ ...each, modifyRevision: 0n }));

beforeEach(async () => {
  app = await ProtectedApi.start();
  await app.write([set('app/dev', { LEVEL: 'info' })]);
});
afterEach(() => app.close());

test('a temporary value ends at its time, in one revision for all variables of its write, and leaves no rows', async () => {
  await forMinute({ LEVEL: 'debug', TRACE: '1' });
  const endMs = app.api.member.nowMs + minuteMs;
  expect(timestampMs((await app.get('app/dev')).variables[0]!.expireTime!)).toBe(endMs);
  expect(await listed()).toMatchObject([
    { variable: 'LEVEL', endTime: timestampFromMs(endMs), principal: 'max', removes: false },
    { variable: 'TRACE', removes: true },
  ]);
  await app.work(minuteMs - 1_000);
  expect(await levelOf()).toBe('debug');
  await app.work(1_000);
  expect(await app.values('app/dev')).toEqual({ LEVEL: 'info' });
  expect((await app.api.watched('root')).slice(2)).toMatchObject([{ principal: 'max', reason: 'the end of a temporary value' }]);
  expect(app.api.member.tables.range('requests', { limit: 9 })).toEqual([]);
});

test.each([
  ['a plain value with a type and a comment', { value: '3', secret: false, type: VariableType.NUMBER, comment: 'why' }],
  ['a secret with an expiry', { value: '3', secret: true, expireTime: timestampFromMs(Date.now() + 9e9) }],
  ['a template', { template: '${LEVEL}!' }],
])('the end restores %s', async (_what, update) => {
  await app.write([set('app/dev', { X: update })]);
  const before = await definitions();
  await forMinute({ X: { value: '4', comment: 'for now' } });
  await app.work(minuteMs);
  expect(await definitions()).toEqual(before);
});

test('a second temporary value ends at its own time, with the definition from before the first', async () => {
  await forMinute({ LEVEL: 'debug' });
  await app.work(30_000);
  await forMinute({ LEVEL: 'trace' });
  await app.work(30_000);
  expect(await levelOf()).toBe('trace');
  await app.work(30_000);
  expect(await levelOf()).toBe('info');
});

const restore = (revision: bigint): Operation => ({ environment: 'app/dev', action: { case: 'restore', value: { revision } } });

describe('a revert never replaces a later value', () => {
  const cases: [string, () => Operation[][], string | undefined][] = [
    ['a new value', () => [[set('app/dev', { LEVEL: 'warn' })]], 'warn'],
    [
      'a new value with the same expiry',
      () => [[set('app/dev', { LEVEL: { value: 'warn', expireTime: timestampFromMs(app.api.member.nowMs + minuteMs) } })]],
      'warn',
    ],
    [
      'the removal of the expiry',
      () => [[set('app/dev', { LEVEL: { keepValue: true, expireTime: timestampFromMs(0) } })]],
      'debug',
    ],
    ['the removal of the variable', () => [[unset('app/dev', 'LEVEL')]], undefined],
    ['a deletion and a creation', () => [[remove('app/dev'), set('app/dev', { LEVEL: 'debug' })]], 'debug'],
    ['a rollback to the temporary value', () => [[set('app/dev', { LEVEL: 'warn' })], [restore(2n)]], 'debug'],
  ];
  test.each(cases)('%s cancels the revert', async (_what, writes, level) => {
    await forMinute({ LEVEL: 'debug' });
    for (const operations of writes()) await app.write(operations);
    expect(await listed()).toEqual([]);
    await app.work(minuteMs);
    expect(await levelOf()).toBe(level);
  });

  test('a comment and another variable do not cancel the revert', async () => {
    await forMinute({ LEVEL: 'debug' });
    await app.write([set('app/dev', { LEVEL: { keepValue: true, comment: 'why' } })]);
    await app.write([set('app/dev', { OTHER: { value: '1', secret: false } })]);
    await app.work(minuteMs);
    expect(await app.values('app/dev')).toEqual({ LEVEL: 'info', OTHER: '1' });
  });
});

test('a variable that has become a secret stays one after the end', async () => {
  await forMinute({ LEVEL: 'debug' });
  await app.write([set('app/dev', { LEVEL: { keepValue: true, secret: true } })]);
  await app.work(minuteMs);
  expect((await app.get('app/dev')).variables).toMatchObject([{ value: 'info', secret: true }]);
});

test('a value that is stored unsealed never returns in place of a secret', async () => {
  await app.write([set('app/dev', { LEVEL: { value: 'warn', secret: false } })]);
  expect(await app.refused(() => forMinute({ LEVEL: { value: 'debug', secret: true } }))).toContain('Mark it as a secret first');
  await forMinute({ LEVEL: 'debug' });
  await app.write([set('app/dev', { LEVEL: { keepValue: true, secret: true } })]);
  await app.work(minuteMs);
  expect((await app.get('app/dev')).variables).toMatchObject([{ value: 'debug', secret: true }]);
  expect(app.warnings.splice(0)).toHaveLength(1);
});

test('dependents follow a temporary value and its end, and an inherited value returns after a temporary override', async () => {
  await app.write([grant('app/dev'), child('app/a', 'app/dev'), child('app/b', 'app/dev')]);
  await forMinute({ LEVEL: 'debug' });
  await forMinute({ LEVEL: 'trace' }, 'app/b');
  expect([await levelOf('app/a'), await levelOf('app/b')]).toEqual(['debug', 'trace']);
  await app.work(minuteMs);
  expect([await levelOf('app/a'), await levelOf('app/b')]).toEqual(['info', 'info']);
});

test('the end freezes a dependent that needs the temporary variable', async () => {
  await forMinute({ TRACE: '1' });
  await app.write([grant('app/dev'), set('app/a', { T: { template: '${app/dev:TRACE}' } })]);
  await app.work(minuteMs);
  expect([await app.values('app/dev'), app.frozen]).toEqual([{ LEVEL: 'info' }, ['app/a']]);
});

test('a schema can refuse the end, which `check` then reports, and the leader repeats it each minute', async () => {
  const findings = async () =>
    (await app.api.calls.call(Policies.method.check, { scope: 'app/' }, 'root')).findings.map(({ kind }) => kind);
  await forMinute({ LEVEL: 'debug' });
  await app.schema({ LEVEL: { allowed: ['debug'] } });
  expect(await findings()).toEqual([]);
  await app.work(minuteMs);
  expect([await levelOf(), await findings()]).toEqual(['debug', [FindingKind.EXPIRED]]);
  expect(app.warnings.splice(0)).toMatchObject([{ problem: 'LEVEL in app/dev would violate a schema' }]);
  await app.schema({ LEVEL: { allowed: ['debug', 'info'] } });
  await app.work(minuteMs);
  expect(await levelOf()).toBe('info');
});

test('a caller lists only the temporary values that it can read', async () => {
  await app.write([set('bank/dev', { LEVEL: 'debug' })], { temporarySeconds: 60n });
  expect([await listed(), await listed('root')]).toMatchObject([[], [{ environment: 'bank/dev' }]]);
});

test.each([
  [0n, [set('app/dev', { A: '1' })], 'from 1 second to 30 days'],
  [2n ** 50n, [set('app/dev', { A: '1' })], 'from 1 second to 30 days'],
  [60n, [unset('app/dev', 'LEVEL')], 'only for a write that sets variables'],
  [60n, [set('app/dev', { A: { value: '1', expireTime: timestampFromMs(9e12) } })], 'without an expiry'],
])('an invalid temporary write is refused: %s s, case %#', async (temporarySeconds, operations, problem) => {
  expect(await app.refused(() => app.write(operations, { temporarySeconds }))).toContain(problem);
});
