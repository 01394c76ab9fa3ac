import assert from 'node:assert/strict';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { toRevision } from '@env-cli/keyspace';
import { readMirror, readOutbox, synced } from '@env-cli/mirroring';
import { type Billing, type CloudProvider, type OutboxWorker, TargetError } from '@env-cli/outbox';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { until } from '@env-cli/support/testing';
import { Clouds, Environments, type MirrorTargetSchema, Mirrors } from '@env-cli/wire';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { constant } from '../../../base/providers.ts';
import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { MemberUnavailable } from '../../../member/member.ts';
import { grantOf, switchAccessOn } from '../../../testing/access-rules.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { InProcessApi } from '../../../testing/in-process-calls.ts';
import { templateOperation } from '../../../testing/link-operations.ts';
import { setOperation } from '../../../testing/operations.ts';
import { idleWorker } from '../../../testing/test-modules.ts';
import { OUTBOX } from '../status/outbox-view.ts';
import { MemberReportSink } from '../delivery/report-sink.ts';
import { targetAdapters } from '../targets/target-adapters.ts';
import { MirrorCosts } from './mirror-costs.ts';

const account = { accountId: '123456789012', region: 'eu-west-1' };
const targets = {
  files: { case: 'file', value: { directory: '/srv/a' } },
  parameters: { case: 'gcpParameterManager', value: { projectId: 'my-project-123' } },
  secrets: { case: 'awsSecretsManager', value: { account } },
  ssm: { case: 'awsSsm', value: { prefix: '/app/', account } },
} as const satisfies Record<string, MessageInitShape<typeof MirrorTargetSchema>['provider']>;

let member: FakeMember;
let api: InProcessApi;
let costs: MirrorCosts;
let faults: unknown[];
/** The mirrors whose stores were listed, in their order. */
let lists: string[];
let listOf: (mirror: string) => Promise<Readonly<Record<string, Billing>>>;
let aheadMs: number;

/** Renders as the real provider does, and lists what the test says. */
const withTarget: OutboxWorker['withTarget'] = (definition, _stopSignal, work) => {
  const context = { owner: { clusterId: '', mirror: '' }, hash: () => '', epoch: 0 };
  const real = targetAdapters.open(definition, context, testProviderSettings);
  const provider: Pick<CloudProvider, 'render' | 'objects'> = {
    render: (...request) => real.render(...request),
    async *objects() {
      lists.push(definition.name);
      for (const [key, billing] of Object.entries(await listOf(definition.name)))
        yield { key, billing, environment: 'shop', changedMs: null, secret: true, variables: null, stamps: async () => [] };
    },
  };
  return work(provider as CloudProvider, undefined as never, context);
};

const usage = () => ({ calls: 1e6, measuredMs: 1, callMs: null, recentCalls: 0, recentFailures: 0, freeQuotaShare: 1 });

beforeEach(async () => {
  [faults, lists, aheadMs] = [[], [], 0];
  listOf = async () => ({});
  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + aheadMs);
  member = FakeMember.alone();
  member.nowMs = Date.now() - 60_000;
  const onError = (error: unknown) => void faults.push(error);
  costs = new MirrorCosts(member, { worker: { withTarget, usage }, secrets: plainSecrets, scanIntervalMs: 600_000, onError });
  const providers = [constant(OUTBOX, { ...idleWorker, costs, monthlyCostUsd: (id: number) => costs.monthlyUsd(id) })];
  api = await InProcessApi.of(member, {
    deadlineMs: 6_000,
    faults: { unexpected: onError, broken: onError },
    hasTls: true,
    providers,
  });
  await switchAccessOn(member, [grantOf('mia', 'maintainer', 'shop/'), grantOf('eve', 'editor', 'shop/')]);
  await write(setOperation('shop', { A: '1', B: '2' }));
});
afterEach(async () => {
  costs.stop();
  await api.close();
  jest.restoreAllMocks();
  assert.deepEqual(faults, []);
});

const write = (operation: ReturnType<typeof setOperation>) =>
  api.call(Environments.method.write, { operations: [operation] }, 'root');

async function create(name: keyof typeof targets, prefix = 'shop'): Promise<void> {
  await api.call(
    Mirrors.method.create,
    { mirror: { name, scope: prefix === '' ? '/' : '', prefix, confirmPrefix: true, target: { provider: targets[name] } } },
    'root',
  );
  await deliver(name);
}

async function deliver(name: string): Promise<void> {
  const row = readMirror(member.tables, 'default', name)!;
  const reports = readOutbox(member.tables, row.id, '', 10).map(({ environment, revision, enqueuedIndex }) => ({
    kind: 'delivered' as const,
    mirror: row.id,
    environment,
    revision: toRevision(revision),
    enqueuedIndex,
    contentHash: new Uint8Array(),
    remoteVersion: '',
    status: synced,
  }));
  await new MemberReportSink(member).propose(1, reports);
  costs.attempted({ mirror: row, environment: 'shop', steps: 1 });
}

const costsAs = (caller: string, refresh = false) => api.call(Clouds.method.costs, { refresh }, caller);
const quantities = async (refresh = false) => {
  // A count rests after the previous one.
  aheadMs += 10_000;
  return (await costsAs('root', refresh)).stores[0]!.lines.map(({ quantity }) => quantity);
};

const listsAfter = async (minutes: number) => {
  aheadMs += minutes * 60_000;
  await costs.tick();
  await costsAs('root');
  return lists.splice(0);
};
const change = async () => {
  await write(setOperation('shop', { A: String(aheadMs) }));
  for (const name of ['secrets', 'ssm']) await deliver(name);
};
const codeOf = (caller: string, request: object) =>
  api.call(Clouds.method.costs, request, caller).catch(({ refusal }) => refusal.code);

test('the call, the status and the metric have the same cost at once, without a call to a store, and an unknown price stays unknown', async () => {
  for (const name of ['files', 'parameters', 'secrets'] as const) await create(name);
  await write(setOperation('shop-pending', { C: '3' }));
  // Two secrets, and 4,383 scans with two lists, one batch and two descriptions.
  const usd = expect.closeTo(0.8 + (4_383 * 5 * 0.05) / 10_000, 6);
  const { stores, totalUsd, complete } = await costsAs('root');
  expect(stores.map((store) => [store.objectCount, store.usd])).toEqual([
    [1n, 0],
    [1n, undefined],
    [2n, usd],
  ]);
  expect([totalUsd, complete]).toEqual([usd, false]);
  expect((await api.call(Mirrors.method.status, { name: 'secrets' }, 'root')).monthlyCostUsd).toEqual(usd);
  expect(costs.figures()).toEqual({
    'mirror_monthly_cost_usd{mirror="default/files",provider="file"}': 0,
    'mirror_monthly_cost_usd{mirror="default/secrets",provider="aws-secrets-manager"}': usd,
  });
  expect(lists).toEqual([]);
});

test('a paused mirror costs what it has delivered, and makes no scans', async () => {
  await create('secrets');
  await api.call(Mirrors.method.pause, { name: 'secrets' }, 'root');
  await write(setOperation('shop', { C: '3' }));
  expect(await quantities()).toEqual([2, 0]);
});

test('a template with a large result is an advanced parameter, and a listed one stays advanced when its value shrinks', async () => {
  await write(setOperation('shop', { A: 'a'.repeat(3_000) }));
  await write(templateOperation('shop', 'B', '${A}${A}'));
  await create('ssm');
  expect(await quantities()).toEqual([1, 1, 4_383, 2]);
  listOf = async () => ({ '/app/shop/A': { isAdopted: false }, '/app/shop/B': { isAdopted: false, isAdvanced: true } });
  await quantities(true);
  member.nowMs = Date.now() + 60_000;
  await write(setOperation('shop', { A: 'a', C: 'c' }));
  await deliver('ssm');
  expect(await quantities()).toEqual([2, 1, 4_383, 3]);
});

test('a removed variable costs nothing more without a new list, and a leftover with the stamp of the mirror counts', async () => {
  await create('ssm');
  listOf = async () => Object.fromEntries(['A', 'B', 'LEFT'].map((name) => [`/app/shop/${name}`, { isAdopted: false }]));
  expect((await quantities(true))[0]).toBe(3);
  await write({ environment: 'shop', action: { case: 'unset', value: { names: ['B'] } } });
  await deliver('ssm');
  expect((await quantities())[0]).toBe(2);
});

test('a cost that counts as listed has the objects of that list, even if the member is too busy to count again', async () => {
  await create('ssm');
  expect((await quantities())[0]).toBe(2);
  const read = member.read.bind(member);
  const busy = new MemberUnavailable('deadline-exceeded', 'the member is busy');
  jest.spyOn(member, 'read').mockImplementation((need, work) => (need.skipsStaged ? Promise.reject(busy) : read(need, work)));
  listOf = async () => Object.fromEntries(['A', 'B', 'LEFT'].map((name) => [`/app/shop/${name}`, { isAdopted: false }]));
  expect((await costsAs('root', true)).stores[0]).toMatchObject({ age: expect.anything(), objectCount: 3n });
});

test('after a change, the leader lists a free store again within minutes, and a store that charges for lists after an hour', async () => {
  for (const name of ['files', 'secrets', 'ssm'] as const) await create(name);
  expect([await listsAfter(0), await listsAfter(1), await listsAfter(120)]).toEqual([[], ['secrets', 'ssm'], []]);
  await change();
  expect(await listsAfter(0)).toEqual(['secrets', 'ssm']);
  await change();
  expect([await listsAfter(10), await listsAfter(51), await listsAfter(25 * 60)]).toEqual([
    ['ssm'],
    ['secrets'],
    ['secrets', 'ssm'],
  ]);
});

test('the calls of deliveries count for 30 days, and are not scaled to a month', async () => {
  await create('secrets');
  const [, scans] = await quantities();
  const mirror = readMirror(member.tables, 'default', 'secrets')!;
  const added = [];
  for (const days of [0, 29, 3, 31]) {
    aheadMs += days * 86_400_000;
    costs.attempted({ mirror, environment: 'shop', steps: 1, calls: new Map(Object.entries({ read: 3, write: 2 })) });
    added.push((await quantities())[1]! - scans!);
  }
  expect(added).toEqual([5, 10, 10, 5]);
});

test('the leader lists four stores at a time, and then the others', async () => {
  for (const name of 'abcdef') {
    const provider = { case: 'awsSsm', value: { prefix: `/${name}/`, account } } as const;
    await api.call(Mirrors.method.create, { mirror: { name, scope: '/', target: { provider } } }, 'root');
  }
  const list = Promise.withResolvers<Record<string, Billing>>();
  listOf = () => list.promise;
  expect([await listsAfter(0), await listsAfter(1), await listsAfter(1)]).toEqual([[], ['a', 'b', 'c', 'd'], []]);
  list.resolve({});
  await until(() => lists.length === 2);
  expect(lists.toSorted()).toEqual(['e', 'f']);
});

test('a failed list is repeated within minutes, and its error then ends', async () => {
  await create('secrets');
  listOf = () => Promise.reject(new TargetError('unavailable', 'no response'));
  expect((await costsAs('root', true)).stores[0]!.error).toContain('no response');
  listOf = async () => ({});
  expect([await listsAfter(0), await listsAfter(1), await listsAfter(5)]).toEqual([['secrets'], [], ['secrets']]);
  expect((await costsAs('root')).stores[0]!.error).toBe('');
});

test('a store that hangs or fails keeps the cost of its deliveries, and hides no other', async () => {
  for (const name of ['secrets', 'ssm'] as const) await create(name);
  listOf = (name) => (name === 'ssm' ? Promise.reject(new TargetError('refused', 'no access')) : new Promise(() => {}));
  const [secrets, ssm] = (await costsAs('root', true)).stores;
  expect([secrets!.error, secrets!.age, secrets!.objectCount]).toEqual(['', undefined, 2n]);
  expect(ssm).toMatchObject({
    errorReason: 'STORE_UNREADABLE',
    error: expect.stringContaining('no access'),
    usd: expect.closeTo(0.000_006, 9),
  });
});

test('a caller sees only the costs of the mirrors that it controls, and causes no list of another store', async () => {
  await write(setOperation('shop/a', { A: '1', B: '2' }));
  await create('secrets', 'shop/');
  await create('ssm', '');
  await create('files', 'other/');
  const { stores, complete } = await costsAs('mia', true);
  expect(stores.map(({ mirror, objectCount, lines, errorReason }) => [mirror, objectCount, lines.length, errorReason])).toEqual([
    ['secrets', 2n, 2, ''],
    ['ssm', undefined, 0, 'ACCESS_DENIED'],
  ]);
  expect([complete, lists]).toEqual([false, ['secrets']]);
  expect([
    await codeOf('eve', {}),
    await codeOf('mia', { place: { place: { case: 'mirror', value: 'ssm' } } }),
    await codeOf('mia', { place: { place: { case: 'mirror', value: 'files' } } }),
    await codeOf('mia', { place: { place: { case: 'target', value: { provider: targets.ssm } } } }),
  ]).toEqual(['access-denied', 'access-denied', 'mirror-not-found', 'access-denied']);
});
