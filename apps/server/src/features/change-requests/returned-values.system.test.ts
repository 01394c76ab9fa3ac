import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readKeyring, storedInputsFrom } from '@env-cli/environments';
import { nameOfKey, partsOf, readLive } from '@env-cli/keyspace';
import { until } from '@env-cli/support/testing';
import { ChangeRequests, FindingKind, Policies } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { proposeKeyringCommand } from '../../calls/secrets/keyring-proposals.ts';
import { Resealer } from '../../calls/secrets/resealer.ts';
import { child, grant, type Operation, remove, set, unset } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [minuteMs, dayMs] = [60_000, 86_400_000];
const dev = 'app/dev';
const secret = (value: string) => ({ value, secret: true });
let app: ProtectedApi;

const restore = (revision: bigint): Operation => ({ environment: dev, action: { case: 'restore', value: { revision } } });
const temporarily = (values: Parameters<typeof set>[1], seconds = 600n) =>
  app.write([set(dev, values)], { temporarySeconds: seconds });
const listed = async (scope = '') =>
  (await app.api.calls.call(ChangeRequests.method.list, { temporaryValues: true, scope }, 'vic')).temporaryValues;
const findings = async () => (await app.api.calls.call(Policies.method.check, { scope: 'app/' }, 'root')).findings;
const keyring = () => readKeyring(app.api.member.tables)!;

/** The data keys of all values in environments, open requests and reverts. 0 stands for none. */
function keysInUse(): number[] {
  const { tables } = app.api.member;
  const values = [...storedInputsFrom(tables, '')].flatMap(({ inputs }) => inputs.flatMap(({ input }) => input.value ?? []));
  for (const { key, value } of tables.range('environments', { limit: 100 }))
    for (const cursor = readLive('default', nameOfKey(key), value)?.variables(); cursor?.next();)
      values.push(...partsOf(cursor.variable()).map((part) => part.value));
  return [...new Set(values.map((value) => (value.kind === 'sealed' ? value.keyId : 0)))];
}

/** Runs the resealer until it has recorded the end. */
async function reseal(): Promise<void> {
  await app.api.keyring.refresh();
  const log = { info: () => undefined, warn: (fields: unknown) => void app.warnings.push(fields) };
  const resealer = new Resealer(app.api.member, app.api.keyring, { log, intervalMs: 1 });
  await until(() => keyring().resealedId === keyring().dataKeys.length).finally(() => resealer.stop());
}

beforeEach(async () => {
  app = await ProtectedApi.start();
});
afterEach(() => app.close());

/** `leave` takes the value of KEY out of the present state, and `back` returns it. The value was written at revision 1. */
interface Way {
  readonly leave: () => Promise<unknown>;
  readonly back: () => Promise<unknown>;
  /** Where the value is afterwards. */
  readonly place?: readonly [environment: string, variable: string];
}

const replace = () => app.write([set(dev, { KEY: secret('second') })]);
const stay = () => Promise.resolve();
const ways: Readonly<Record<string, Way>> = {
  'a rollback': { leave: replace, back: () => app.write([restore(1n)]) },
  'a rollback over a removal': { leave: () => app.write([unset(dev, 'KEY')]), back: () => app.write([restore(1n)]) },
  'a rollback of one variable': { leave: replace, back: () => app.write([set(dev, { KEY: secret('first') })]) },
  'an undelete': { leave: () => app.write([remove(dev)]), back: () => app.write([restore(1n)]) },
  'a revert': { leave: () => temporarily({ KEY: secret('second') }), back: () => app.work(10 * minuteMs) },
  'a request with the value': {
    leave: () => replace().then(() => app.submit('max', [set(dev, { KEY: secret('first') })], { inMs: 10 * minuteMs })),
    back: () => app.work(10 * minuteMs),
  },
  'a requested rollback': {
    leave: () => replace().then(() => app.submit('max', [restore(1n)], { inMs: 10 * minuteMs })),
    back: () => app.work(10 * minuteMs),
  },
  'a rename': {
    leave: stay,
    back: () => app.write([unset(dev, 'KEY'), set(dev, { NEW: secret('first') })]),
    place: [dev, 'NEW'],
  },
  'a move': {
    leave: stay,
    back: () => app.write([set('app/new', { KEY: secret('first') }), remove(dev)]),
    place: ['app/new', 'KEY'],
  },
};

describe.each(Object.entries(ways))(
  'a value that returns by %s',
  (way, { leave, back, place: [name, variable] = [dev, 'KEY'] }) => {
    const returned = async (): Promise<void> => {
      await back();
      expect((await app.values(name))[variable]).toBe('first');
    };

    test.each(['after', 'before'])(`${way} %s the scan of a rotation leaves no secret under the retired key`, async (time) => {
      await app.write([set(dev, { KEY: secret('first') })]);
      await leave();
      await app.api.keyring.rotateDataKey();
      if (time === 'after') await reseal();
      expect(Math.min(...keysInUse())).toBeGreaterThanOrEqual(keyring().resealedId);
      await returned();
      expect(Math.min(...keysInUse())).toBeGreaterThanOrEqual(keyring().resealedId);
      await reseal();
      expect([keysInUse(), (await app.values(name))[variable]]).toEqual([[2], 'first']);
    });

    test(`${way} keeps the age of a secret, and a new value ends it`, async () => {
      await app.write([set(dev, { KEY: secret('first') })]);
      await app.schema({ [variable]: { maxAgeMs: 90 * dayMs } });
      await app.work(100 * dayMs);
      await leave();
      await returned();
      expect(await findings()).toMatchObject([{ kind: FindingKind.OLD, problem: 'is 100 days old, and the limit is 90 days' }]);
      await app.write([set(name, { [variable]: secret('third') })]);
      expect(await findings()).toEqual([]);
    });

    // A second temporary value is no way back to the first one.
    if (way !== 'a revert')
      test(`${way} brings a temporary value without its return`, async () => {
        await temporarily({ KEY: secret('first') }, 3_600n);
        await leave();
        await returned();
        expect(await listed()).toEqual([]);
        await app.work(60 * minuteMs);
        expect((await app.values(name))[variable]).toBe('first');
      });
  },
);

test('the age of a restored secret does not show whether one of many removed variables had its value', async () => {
  await app.write([set(dev, { KEY: secret('first') })]);
  await app.schema({ KEY: { maxAgeMs: 90 * dayMs } });
  await app.work(100 * dayMs);
  await app.write([set(dev, { KEY: secret('second'), A: secret('wrong'), B: secret('first') })]);
  await app.write([restore(1n)]);
  expect(await findings()).toMatchObject([{ kind: FindingKind.OLD, problem: 'is 100 days old, and the limit is 90 days' }]);
});

test('a scan that began before a value returned cannot record the end', async () => {
  await app.write([set(dev, { KEY: secret('first') }), grant(dev), child('app/child', dev)]);
  await replace();
  await app.api.keyring.rotateDataKey();
  const { scanRound: round } = keyring();
  await app.write([restore(1n)]);
  const { result } = await proposeKeyringCommand(app.api.member, { kind: 'mark-resealed', id: 2, ...(round && { round }) });
  expect(result.kind).toBe('unchanged');
  await reseal();
  expect(keysInUse()).toEqual([2]);
});

test('a request with more values than one command takes gets the new key, and still runs', async () => {
  const values = Object.fromEntries(Array.from({ length: 130 }, (_, at) => [`V${at}`, `value ${at}`]));
  await app.submit('max', [set(dev, values)], { inMs: 10 * minuteMs });
  await app.api.keyring.rotateDataKey();
  await reseal();
  expect(keysInUse()).toEqual([2]);
  await app.work(10 * minuteMs);
  expect(await app.values(dev)).toEqual(values);
});

test.each([
  ['a plain value as a secret', { value: 'debug', secret: false }, true],
  ['a sealed value as no secret', { value: 'debug' }, false],
])('a write that marks %s keeps its return', async (_what, update, mark) => {
  await app.write([set(dev, { LEVEL: 'info' })]);
  await temporarily({ LEVEL: update });
  await app.write([set(dev, { LEVEL: { keepValue: true, secret: mark, comment: 'why' } })]);
  await app.work(10 * minuteMs);
  expect(await app.values(dev)).toEqual({ LEVEL: 'info' });
});

test.each([
  ['a write', (operation: Operation) => app.write([operation], { permanent: true })],
  [
    'a request',
    (operation: Operation) => app.submit('max', [operation], { permanent: true, inMs: minuteMs }).then(() => app.work(minuteMs)),
  ],
])('%s with `permanent` cancels the return of an equal value, and keeps other returns and expiries', async (_what, send) => {
  const expireTime = timestampFromMs(app.api.member.nowMs + dayMs);
  await app.write([set(dev, { LEVEL: 'info', CERT: { value: 'c', expireTime } })]);
  await temporarily({ LEVEL: 'debug', TRACE: '1' });
  await send(set(dev, { LEVEL: 'debug', CERT: 'c' }));
  await app.work(10 * minuteMs);
  const { variables } = await app.get(dev);
  expect(variables.map((each) => [each.value, each.expireTime])).toEqual([
    ['c', expireTime],
    ['debug', undefined],
  ]);
});

test('a new value after a kept one cancels the return, also with the same expiry', async () => {
  await temporarily({ LEVEL: 'debug' });
  const expireTime = timestampFromMs(app.api.member.nowMs + 10 * minuteMs);
  await app.write([set(dev, { LEVEL: { keepValue: true } }), set(dev, { LEVEL: { value: 'warn', expireTime } })]);
  expect(await listed()).toEqual([]);
});

test.each<[string, () => Promise<unknown>, string]>([
  [
    'a template',
    () => app.write([set(dev, { URL: { template: '${HOST}/' } })]),
    'the template URL in app/dev would refer to a missing variable',
  ],
  ['a schema', () => app.schema({ LEVEL: { allowed: ['debug'] } }), 'app/dev would violate a schema'],
  [
    'a secret mark',
    () => app.write([set(dev, { LEVEL: { keepValue: true, secret: true } })]),
    'LEVEL has become a secret, and its earlier value is not stored as one',
  ],
])(
  'the obstacle of a return that %s blocks is known at once, stored at its time, and logged once',
  async (_what, block, cause) => {
    const problem = expect.stringContaining(cause);
    await app.write([set(dev, { LEVEL: { value: 'info', secret: false } })]);
    await temporarily({ EARLY: '1' }, 60n);
    await temporarily({ LEVEL: 'debug', HOST: 'h' });
    expect((await listed(dev)).map((each) => each.problem)).toEqual(['', '', '']);
    await block();
    expect((await listed(dev)).at(-1)).toMatchObject({ variable: 'LEVEL', problem, refused: false });
    for (const afterMs of [10 * minuteMs, minuteMs, minuteMs]) await app.work(afterMs);
    expect((await listed()).at(-1)).toMatchObject({ variable: 'LEVEL', problem, refused: true });
    expect((await findings()).at(-1)).toMatchObject({ variable: 'LEVEL', kind: FindingKind.EXPIRED, problem });
    expect(app.warnings.splice(0)).toMatchObject([{ problem }]);
  },
);

test.each<[string, Operation, Record<string, string>]>([
  ['removes its cause', unset(dev, 'URL'), { LEVEL: 'info' }],
  ['makes the needed value permanent', set(dev, { HOST: 'h' }), { LEVEL: 'info', HOST: 'h', URL: 'h/' }],
])('a stored obstacle is no longer listed after a write that %s', async (_what, operation, values) => {
  await app.write([set(dev, { LEVEL: 'info' })]);
  await temporarily({ LEVEL: 'debug', HOST: 'h' });
  await app.write([set(dev, { URL: { template: '${HOST}/' } })]);
  await app.work(10 * minuteMs);
  expect(app.warnings.splice(0)).toHaveLength(1);
  await app.write([operation], { permanent: true });
  expect((await listed(dev)).at(-1)).toMatchObject({ variable: 'LEVEL', problem: '', refused: false });
  await app.work(minuteMs);
  expect(await app.values(dev)).toEqual(values);
});
