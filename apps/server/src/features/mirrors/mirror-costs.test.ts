import assert from 'node:assert/strict';

import { toRevision } from '@env-cli/keyspace';
import { synced } from '@env-cli/mirroring';
import type { OutboxWorker } from '@env-cli/outbox';
import { Environments, Mirrors } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { templateOperation } from '../../testing/link-operations.ts';
import { setOperation } from '../../testing/operations.ts';
import { TestClient, TestServer } from '../../testing/test-server.ts';
import { MirrorCosts } from './mirror-costs.ts';
import { MemberReportSink } from './report-sink.ts';

const hourMs = 3_600_000;
const account = { accountId: '123456789012', region: 'eu-west-1' };
const targets = {
  files: { case: 'file', value: { directory: '/tmp/a' } },
  parameters: { case: 'gcpParameterManager', value: { projectId: 'my-project-123' } },
  secrets: { case: 'awsSecretsManager', value: { account } },
} as const;

let member: FakeMember;
let serving: TestServer;
let client: TestClient;

beforeEach(async () => {
  member = FakeMember.alone();
  serving = await TestServer.of(member);
  client = new TestClient(serving.address);
  await client.call(Environments, 'write', { operations: [setOperation('shop', { A: '1', B: '2' })] });
  await client.call(Environments, 'write', { operations: [setOperation('pending', { C: '3' })] });
  for (const [name, provider] of Object.entries(targets)) {
    await client.call(Mirrors, 'create', { mirror: { name, target: { provider } } });
  }
  const { mirrors } = await client.call(Mirrors, 'list', {});
  await deliverShop(mirrors.map((_mirror, at) => at + 1));
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

async function deliverShop(mirrors: readonly number[]): Promise<void> {
  const reports = mirrors.map((mirror) => ({
    kind: 'delivered' as const,
    mirror,
    environment: 'shop',
    revision: toRevision(1),
    enqueuedIndex: 0,
    contentHash: new Uint8Array(),
    remoteVersion: '',
    status: synced,
  }));
  await new MemberReportSink(member).propose(1, reports);
}

async function figuresWith(usage: Partial<ReturnType<OutboxWorker['usage']>>): Promise<Readonly<Record<string, number>>> {
  const all = { calls: 0, measuredMs: hourMs, callMs: null, recentCalls: 0, recentFailures: 0, freeQuotaShare: 1 };
  const costs = new MirrorCosts(member, () => (usage === null ? null : { ...all, ...usage }));
  await costs.count();
  return costs.figures();
}

test('each mirror has the cost of its delivered variables and its calls, and none if a price is not known', async () => {
  const figures = await figuresWith({ calls: 10_000, measuredMs: 730.5 * hourMs });
  expect(figures).toEqual({
    'mirror_monthly_cost_usd{mirror="default/files",provider="file"}': 0,
    'mirror_monthly_cost_usd{mirror="default/secrets",provider="aws-secrets-manager"}': expect.closeTo(0.85),
  });
});

test('calls that were counted for less than an hour say nothing about a month, so the mirror is missing', async () => {
  const figures = await figuresWith({ calls: 100, measuredMs: hourMs - 1 });
  expect(Object.keys(figures)).toEqual(['mirror_monthly_cost_usd{mirror="default/files",provider="file"}']);
});

test('a mirror that cannot be opened causes no further count, and is counted once it is open', async () => {
  const usage = { calls: 0, measuredMs: hourMs, callMs: null, recentCalls: 0, recentFailures: 0, freeQuotaShare: 1 };
  const open = new Set([2, 3]);
  const costs = new MirrorCosts(member, (mirror) => (open.has(mirror) ? usage : null));
  await costs.count();
  let reads = 0;
  const read = member.read.bind(member);
  member.read = (...request) => {
    reads++;
    return read(...request);
  };
  costs.figures();
  expect(reads).toBe(0);
  open.add(1);
  costs.figures();
  expect(reads).toBe(1);
});

test('a member that does not deliver a mirror reports no cost for it', async () => {
  expect(await figuresWith(null)).toEqual({});
});

test('the cost of one mirror is null if a price is not known', async () => {
  const usage = { calls: 0, measuredMs: hourMs, callMs: null, recentCalls: 0, recentFailures: 0, freeQuotaShare: 1 };
  const costs = new MirrorCosts(member, () => usage);
  await costs.count();
  expect([1, 2, 3].map((id) => costs.monthlyUsd(id))).toEqual([0, null, expect.closeTo(0.8)]);
});

test('a template costs as much as a value with the length of its result', async () => {
  const provider = { case: 'awsSsm', value: { prefix: '/app', account } } as const;
  await client.call(Mirrors, 'create', { mirror: { name: 'ssm', target: { provider } } });
  await deliverShop([4]);
  const figuresAfter = async (operation: ReturnType<typeof setOperation>) => {
    await client.call(Environments, 'write', { operations: [operation] });
    return figuresWith({});
  };
  const small = await figuresAfter(setOperation('shop', { A: 'a'.repeat(3_000) }));
  const large = await figuresAfter(setOperation('shop', { B: 'a'.repeat(6_000) }));
  expect(large).not.toEqual(small);
  expect(await figuresAfter(templateOperation('shop', 'B', '${A}${A}'))).toEqual(large);
});
