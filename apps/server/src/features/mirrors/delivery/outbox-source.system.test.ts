import assert from 'node:assert/strict';

import { encodeProgress, metaKeys, readProgress, toRevision } from '@env-cli/keyspace';
import { statusOfAll, synced } from '@env-cli/mirroring';
import { ByteWriter, decodeUtf8 } from '@env-cli/support';
import { Cluster, DriftPolicy, Environments, Mirrors, VariableChoice } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { plainSecrets } from '../../../calls/secrets/secrets.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { TestClient, TestServer } from '../../../testing/test-server.ts';
import { MemberOutboxSource } from './outbox-source.ts';
import { MemberReportSink } from './report-sink.ts';

let member: FakeMember;
let serving: TestServer;
let client: TestClient;
let source: MemberOutboxSource;

beforeEach(async () => {
  member = FakeMember.alone();
  serving = await TestServer.of(member);
  client = new TestClient(serving.address);
  source = new MemberOutboxSource(member, plainSecrets);
  for (const name of ['one', 'other']) {
    const target = { provider: { case: 'file', value: { directory: `/tmp/${name}` } } } as const;
    await client.call(Mirrors, 'create', { mirror: { name, prefix: 'shop', confirmPrefix: true, target } });
  }
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

const write = (environment: string, variables: Readonly<Record<string, string>>) =>
  client.call(Environments, 'write', { operations: [setOperation(environment, variables)] });

test('the worker reads an environment at an earlier revision, also after it was deleted', async () => {
  const { revision } = await write('shop', { A: '1' });
  await write('shop', { A: '2' });
  await client.call(Environments, 'write', { operations: [{ environment: 'shop', action: { case: 'delete', value: {} } }] });
  const earlier = await source.earlier(1, 'shop', Number(revision));
  expect(earlier?.map(({ name, value }) => [name, decodeUtf8(value)])).toEqual([['A', '1']]);
  expect(await source.earlier(1, 'shop', Number(revision) - 1)).toBeNull();
});

test('the worker reads a compacted revision only if the environment did not change up to the floor', async () => {
  const overwritten = await write('shop', { A: '1' });
  const delivered = await write('shop', { A: '2' });
  const { revision } = await write('elsewhere', { A: '1' });
  await client.call(Cluster, 'compact', { revision });
  await write('shop', { A: '3' });
  const earlier = await source.earlier(1, 'shop', Number(delivered.revision));
  expect(earlier?.map(({ value }) => decodeUtf8(value))).toEqual(['2']);
  expect(await source.earlier(1, 'shop', Number(overwritten.revision))).toBeNull();
});

test('the worker learns whether a mirror has delivered an environment, and when', async () => {
  await write('elsewhere', { A: '1' });
  const { revision } = await write('shop', { A: '1' });
  expect(await source.deliveryOf(1, 'missing', 'shop')).toBe('absent');
  expect(await source.deliveryOf(1, 'other', 'elsewhere')).toBe('absent');
  expect(await source.deliveryOf(1, 'other', 'shop')).toBe('pending');

  const sink = new MemberReportSink(member);
  const [row] = await source.due(2, null, 1);
  const common = { mirror: 2, environment: 'shop', enqueuedIndex: row!.enqueuedIndex, remoteVersion: '' };
  const report = { ...common, revision: toRevision(Number(revision)), contentHash: new Uint8Array(32) };
  const status = statusOfAll('TARGET_ERROR', 'the disk is full');
  await sink.propose(1, [{ ...report, kind: 'failed', contentHash: new Uint8Array(), status }]);
  expect(await source.deliveryOf(1, 'other', 'shop')).toBe('failed');
  expect(await source.deliveredMs(2, 'shop')).toBeNull();
  await write('shop', { A: '2' });
  expect(await source.deliveryOf(1, 'other', 'shop')).toBe('pending');
  const [again] = await source.due(2, null, 1);
  const delivered = { ...report, revision: toRevision(again!.revision), enqueuedIndex: again!.enqueuedIndex };
  await sink.propose(1, [{ ...delivered, kind: 'delivered', status: synced }]);
  expect(await source.deliveryOf(1, 'other', 'shop')).toBe('delivered');
  expect(await source.deliveredMs(2, 'shop')).toBeGreaterThan(0);
});

test('the worker learns which variables are delivered and did not change since', async () => {
  const target = { provider: { case: 'file', value: { directory: '/tmp/reporting' } } } as const;
  await client.call(Mirrors, 'create', {
    mirror: { name: 'reporting', prefix: 'shop', confirmPrefix: true, target, drift: DriftPolicy.REPORT },
  });
  const { revision } = await write('shop', { A: '1', B: '1' });
  const contentOf = async () => (await source.snapshots(3, ['shop']))[0]!.content;
  expect(await contentOf()).toMatchObject({ delivered: new Set() });

  const [row] = await source.due(3, null, 1);
  const report = { mirror: 3, environment: 'shop', revision: toRevision(Number(revision)), enqueuedIndex: row!.enqueuedIndex };
  await new MemberReportSink(member).propose(1, [
    { ...report, kind: 'delivered', status: synced, contentHash: new Uint8Array(32), remoteVersion: '' },
  ]);
  const later = await write('shop', { A: '1', B: '2', C: '1' });
  await client.call(Cluster, 'compact', { revision: later.revision });
  expect(await contentOf()).toMatchObject({ delivered: new Set(['A']) });

  // After a restore, the mirror itself can have deleted the key, so that it must write all variables again.
  const progress = readProgress(member.tables);
  const above = toRevision(progress.revision + 1_000);
  const restored = { ...progress, revision: above, gaps: [{ below: progress.revision, above }] };
  member.tables.put('meta', metaKeys.progress, encodeProgress(new ByteWriter(), restored));
  expect(await contentOf()).toMatchObject({ delivered: new Set() });
});

test('a scan that outlives its abandoned mirror may change no key', async () => {
  await write('shop', { A: '1' });
  await client.call(Mirrors, 'delete', { name: 'one', abandon: true });
  expect(await source.snapshots(1, ['shop'])).toMatchObject([{ content: null }]);
});

test('a variable that is newer than a delivery does not count as removed', async () => {
  await write('shop', { A: '1' });
  const { revision } = await write('shop', { A: '2' });
  await write('shop', { LATER: '1' });
  expect(await source.recentNames(1, 'shop', Number(revision))).toEqual(['A']);
});

test.each([
  ['PLAIN', 'SECRET'],
  ['SECRET', 'PLAIN'],
] as const)('the worker of a mirror for %s variables gets no %s value, also from an earlier revision', async (chosen, other) => {
  const target = { provider: { case: 'file', value: { directory: '/tmp/chosen' } } } as const;
  await client.call(Mirrors, 'create', {
    mirror: { name: 'chosen', prefix: 'shop', confirmPrefix: true, target, variables: VariableChoice[chosen] },
  });
  const variables = [chosen, other].map((name) => ({ name, value: '1', secret: name === 'SECRET' }));
  const { revision } = await client.call(Environments, 'write', {
    operations: [{ environment: 'shop', action: { case: 'set', value: { variables, createIfAbsent: true } } }],
  });
  await write('shop', { [chosen]: '2' });
  expect(await source.snapshots(3, ['shop'])).toMatchObject([
    { content: { variables: [{ name: chosen }], unselected: [other] } },
  ]);
  expect(await source.earlier(3, 'shop', Number(revision))).toMatchObject([{ name: chosen }]);
});
