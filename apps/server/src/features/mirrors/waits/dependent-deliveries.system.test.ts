import { readProgress } from '@env-cli/keyspace';
import {
  type DeliveryStatus,
  keptSentences,
  namelessVariable,
  type StateWithReason,
  readOutbox,
  statusOfAll,
  synced,
} from '@env-cli/mirroring';
import { until } from '@env-cli/support/testing';
import { DeliveryState, Environments, KeptReason, Mirrors, StuckReason } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { grantOf } from '../../../testing/access-rules.ts';
import { GuardedApi } from '../../../testing/guarded-api.ts';
import { childOperations, grantOperation, revokeOperation, templateOperation } from '../../../testing/link-operations.ts';
import { setOperation } from '../../../testing/operations.ts';
import { DueWorker } from '../../environments/due-worker.ts';
import { MemberReportSink } from '../delivery/report-sink.ts';

const api = await GuardedApi.start([grantOf('eve', 'editor', 'small')]);
afterAll(() => api.close());
const { member, calls } = api;
/** More than one poll reads. */
const names = Array.from({ length: 1_050 }, (_, n) => `app/${1_000 + n}`);
const last = names.at(-1)!;
const short = { timeout: { nanos: 1_000_000 } };

const write = (source: string, value: string, awaitMirrors = {}) =>
  calls.call(Environments.method.write, { operations: [setOperation(source, { A: value }, false)], awaitMirrors }, 'root');
const statusOf = (environment: string) => calls.call(Mirrors.method.status, { name: 'files', environment }, 'root');
const resolve = () => new DueWorker(member, plainSecrets, { warn: () => undefined }).run();

/** Reports all pending deliveries, like the mirror worker. */
async function deliver(failing = '', failure = statusOfAll('BLOCKED_BY_POLICY', 'another program owns the file')): Promise<void> {
  for (let rows; (rows = readOutbox(member.tables, 1, '', 50)).length > 0;)
    await new MemberReportSink(member).propose(
      1,
      rows.map(({ environment, revision, enqueuedIndex }) => ({
        kind: environment === failing ? 'failed' : 'delivered',
        status: environment === failing ? failure : synced,
        mirror: 1,
        environment,
        revision,
        enqueuedIndex,
        contentHash: new Uint8Array(32),
        remoteVersion: '',
      })),
    );
}

beforeAll(async () => {
  const target = { provider: { case: 'file', value: { directory: '/tmp/app' } } } as const;
  await calls.call(Mirrors.method.create, { mirror: { name: 'files', prefix: 'app/', target } }, 'root');
  for (const source of ['small', 'wide']) await api.write('root', setOperation(source, {}), grantOperation(source, ''));
  await api.write('root', ...childOperations('app/one', 'small'));
  for (let at = 0; at < names.length; at += 50)
    await api.write('root', ...names.slice(at, at + 50).flatMap((name) => childOperations(name, 'wide')));
  await deliver();
});

test('a write to a source waits for the mirror of its dependent, also when it is sent again', async () => {
  expect(await write('small', '1', short)).toMatchObject({ changed: true, mirrorsBehind: ['files'] });
  expect(await write('small', '1', short)).toMatchObject({ changed: false, mirrorsBehind: ['files'] });
  await deliver();
  expect((await write('small', '1', short)).mirrorsBehind).toEqual([]);
});

test('a mirror with an empty outbox is behind until a propagation has ended', async () => {
  expect(await write('wide', '1', short)).toMatchObject({ dependents: { pending: true } });
  await deliver();
  expect((await write('wide', '1', short)).mirrorsBehind).toEqual(['files']);
  expect((await calls.call(Mirrors.method.wait, short, 'root')).behind).toEqual(['files']);
  expect(await statusOf(last)).toMatchObject({
    mirror: { behind: true },
    deliveredRevision: 0n,
    environments: [{ state: DeliveryState.PENDING }],
  });
  const waiting = calls.call(Mirrors.method.wait, {}, 'root');
  await resolve();
  await deliver();
  expect((await waiting).behind).toEqual([]);
});

test('a wait for an earlier revision includes the later revisions of its dependents', async () => {
  const { revision } = await write('wide', 'earlier', short);
  await deliver();
  await resolve();
  const behind = async () => (await calls.call(Mirrors.method.wait, { ...short, revision }, 'root')).behind;
  expect(await behind()).toEqual(['files']);
  await deliver();
  expect(await behind()).toEqual([]);
});

test('a write waits for a mirror that its author cannot see, and does not name it', async () => {
  const request = { operations: [setOperation('small', { B: '1' }, false)], awaitMirrors: short };
  expect((await calls.call(Environments.method.write, request, 'eve')).mirrorsBehind).toEqual(['(hidden)']);
  await deliver();
  expect((await calls.call(Environments.method.write, request, 'eve')).mirrorsBehind).toEqual([]);
});

test('a frozen dependent is not delivered in any report', async () => {
  await calls.call(Environments.method.write, { operations: [revokeOperation('small', '')], freezeDependents: true }, 'root');
  await deliver();
  const stuck = [{ reason: StuckReason.FROZEN, environment: 'app/one' }];
  expect((await write('small', '2')).mirrorsStuck).toMatchObject(stuck);
  expect((await calls.call(Mirrors.method.wait, {}, 'root')).stuck).toMatchObject(stuck);
  expect(await statusOf('app/one')).toMatchObject({
    mirror: { behind: true },
    environments: [{ state: DeliveryState.SOURCE_ERROR }],
  });
  const { uses } = await calls.call(Environments.method.uses, { name: 'small' }, 'root');
  expect(uses.at(-1)).toMatchObject({ environment: 'app/one', mirrors: [{ delivered: false }] });
  await api.write('root', grantOperation('small', ''), setOperation('small', { A: '1' }, false));
  await deliver();
  expect((await calls.call(Mirrors.method.wait, short, 'root')).behind).toEqual([]);
});

test('a write finds the dead letter of its last dependent, and ignores those of other environments', async () => {
  const { revision } = readProgress(member.tables);
  const writing = write('wide', '2');
  await until(() => readProgress(member.tables).revision > revision);
  await resolve();
  await deliver(last);
  expect(await writing).toMatchObject({
    dependents: { pending: false },
    mirrorsStuck: [{ reason: StuckReason.DEAD_LETTER, environment: last }],
  });
  expect((await write('small', '1', short)).mirrorsBehind).toEqual([]);
});

const kept = { state: 'UNSYNCED', reason: keptSentences.newer, cause: 'newer' } as const;
const keeping = (variable: string, own: StateWithReason = kept): DeliveryStatus => ({
  ...synced,
  ...kept,
  variables: [{ ...own, variable }],
});
const setOwn = () => setOperation('app/one', { OWN: String(readProgress(member.tables).revision) }, false);
const setSource = () => setOperation('small', { A: String(readProgress(member.tables).revision) }, false);
const unset = (name: string) => ({ environment: 'app/one', action: { case: 'unset', value: { names: [name] } } });
const rollback = () => ({
  environment: 'app/one',
  action: { case: 'restore', value: { revision: BigInt(readProgress(member.tables).revision - 1) } },
});

test.each([
  ['another variable', () => [setOwn()], keeping('A'), true],
  ['another variable, beside an object that only the target has', () => [setOwn()], keeping(namelessVariable), true],
  ['another variable of its source', () => [setSource()], keeping('OWN'), true],
  ['a rollback of another variable', () => [rollback()], keeping('A'), true],
  ['the removal of another variable', () => [unset('OWN')], keeping(namelessVariable), true],
  ['the variable itself', () => [setOwn()], keeping('OWN'), false],
  ['its source', () => [setSource()], keeping('A'), false],
  ['a variable in its template', () => [setOwn()], keeping('URL'), false],
  ['its rollback', () => [rollback()], keeping('OWN'), false],
  ['its removal', () => [unset('OWN')], keeping('OWN'), false],
  ['the removal of a variable that only the target has', () => [setOwn(), unset('LOST')], keeping(namelessVariable), false],
  ['a field of an object that is kept as a whole', () => [setOwn()], { ...kept, variables: [], others: kept }, false],
  [
    'another variable, beside drift',
    () => [setOwn()],
    keeping('A', { state: 'UNSYNCED', reason: 'another program changed it' }),
    false,
  ],
])('a kept object fails a wait only if the target lacks the write: %s', async (title, operationsOf, status, isDelivered) => {
  const isTemplate = title.includes('template');
  await api.write('root', setOwn(), isTemplate ? templateOperation('app/one', 'URL', '${OWN}') : (unset('URL') as never));
  await api.write('root', setOwn());
  await deliver();
  const { revision } = readProgress(member.tables);
  const request = { operations: operationsOf() as never, awaitMirrors: {} };
  const writing = calls.call(Environments.method.write, request, 'root');
  await until(() => readProgress(member.tables).revision > revision);
  await deliver('app/one', status);
  const expected = isDelivered
    ? { mirrorsBehind: [], mirrorsStuck: [], heldVariables: [{ environment: 'app/one', name: status.variables[0]!.variable }] }
    : {
        mirrorsBehind: ['files'],
        mirrorsStuck: [{ reason: StuckReason.DEAD_LETTER, kept: KeptReason.NEWER }],
        heldVariables: [],
      };
  expect(await writing).toMatchObject(expected);
  // Without a change, the history does not show what these two ask for, so their repetition fails.
  const isUnknown = title.includes('rollback') || title.includes('removal of another');
  const { changed, mirrorsBehind } = await calls.call(Environments.method.write, request, 'root');
  expect([changed, mirrorsBehind]).toEqual([false, isDelivered && !isUnknown ? [] : ['files']]);
});

test.each([
  [keeping('A'), KeptReason.NEWER],
  [keeping('A', { state: 'UNSYNCED', reason: keptSentences.newer }), KeptReason.NONE],
])('the status of a mirror has a field for the cause of a kept object (%#)', async (status, ofVariable) => {
  await api.write('root', setOwn());
  await deliver('app/one', status);
  const { environments } = await calls.call(Mirrors.method.status, { name: 'files', environment: 'app/one' }, 'root');
  expect(environments).toMatchObject([{ kept: KeptReason.NEWER, variables: [{ name: 'A', kept: ofVariable }] }]);
});

test('the wait of a writer that cannot see the mirror succeeds beside a kept object, and names nothing', async () => {
  const { revision } = readProgress(member.tables);
  const writing = calls.call(Environments.method.write, { operations: [setSource()], awaitMirrors: {} }, 'eve');
  await until(() => readProgress(member.tables).revision > revision);
  await deliver('app/one', keeping('OWN'));
  expect(await writing).toMatchObject({ mirrorsBehind: [], heldVariables: [] });
});
