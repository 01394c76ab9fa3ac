import { setImmediate as settled } from 'node:timers/promises';

import { readProgress } from '@env-cli/keyspace';
import { Cluster, Environments, Sessions } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import type { Refused } from '../errors/refusal.ts';
import { rpcStatusOf } from '../errors/status.ts';

const quotaBytes = 16 * 2 ** 20;
const options = { deadlineMs: 60_000, faults: { unexpected: () => undefined, broken: () => undefined }, hasTls: true };
const grants = [grantOf('loop', 'maintainer', 'loop/'), grantOf('shop', 'maintainer', 'shop/')];
let member: FakeMember;
let api: InProcessApi;
let count = 0;

beforeEach(async () => {
  member = FakeMember.alone({ quotaBytes });
  api = await InProcessApi.of(member, options);
});
afterEach(() => api.close());

const usedPercent = (): number => Math.floor((100 * readProgress(member.tables).stateBytes) / quotaBytes);
const largeWrite = (caller: string) => ({
  operations: [setOperation(`${caller}/prod`, { A: `${count++}`.padEnd(30_000, 'x') }, false)],
});
const write = (caller: string, at = api) => at.call(Environments.method.write, largeWrite(caller), caller);

async function untilRefused(call: () => Promise<unknown>): Promise<Refused['refusal']> {
  try {
    for (let n = 0; n < 2_000; n++) await call().then(() => settled());
  } catch (error) {
    return (error as Refused).refusal;
  }
  throw new Error('no write was refused');
}

test('a caller that fills the quota is refused at its last tenth with the reason, and others can still write', async () => {
  await switchAccessOn(member, grants);
  const refusal = await untilRefused(() => write('loop'));
  expect(rpcStatusOf(refusal).message).toContain('The last tenth is kept for other callers, because loop has lately added');
  expect(usedPercent()).toBe(90);
  expect(await write('shop')).toMatchObject({ changed: true });
  const operations = [{ environment: 'loop/prod', action: { case: 'delete', value: {} } } as const];
  expect(await api.call(Environments.method.write, { operations }, 'loop')).toMatchObject({ changed: true });
});

test('the caller that has filled the quota is also refused at a member that has never seen it', async () => {
  await switchAccessOn(member, grants);
  const follower = member.follower(2);
  const other = await InProcessApi.of(follower, options);
  try {
    await other.call(Environments.method.list, {}, 'root');
    await untilRefused(() => write('loop').then(() => follower.catchUp()));
    await expect(write('loop', other)).rejects.toMatchObject({ refusal: { code: 'space-reserved' } });
  } finally {
    await other.close();
  }
});

test('a repeated write gets its first result, although its caller cannot use the reserve', async () => {
  await switchAccessOn(member, grants);
  const sessionId = new Uint8Array(16).fill(1);
  await api.call(Sessions.method.open, { sessionId }, 'loop');
  const request = { ...largeWrite('loop'), session: { sessionId, sequence: 1n, firstIncomplete: 1n } };
  const { revision } = await api.call(Environments.method.write, request, 'loop');
  await untilRefused(() => write('loop'));
  expect(await api.call(Environments.method.write, request, 'loop')).toMatchObject({ revision, replayed: true });
});

test('a higher quota ends the refusals at once', async () => {
  await switchAccessOn(member, grants);
  await untilRefused(() => write('loop'));
  await api.call(Cluster.method.setQuota, { quotaBytes: BigInt(2 * quotaBytes) }, 'root');
  expect(await write('loop')).toMatchObject({ changed: true });
});

test.each([
  ['an administrator', 'root', true],
  ['a caller without access control', 'loop', false],
])('%s can use the whole quota', async (_who, caller, isOn) => {
  if (isOn) await switchAccessOn(member, grants);
  expect([await untilRefused(() => write(caller)), usedPercent()]).toMatchObject([{ code: 'no-space' }, 100]);
});

test('a write that needs no space does not overtake one that waits for the check of the reserve', async () => {
  await switchAccessOn(member, grants);
  const sessionId = new Uint8Array(16).fill(1);
  await api.call(Sessions.method.open, { sessionId }, 'loop');
  const repeated = { ...largeWrite('loop'), session: { sessionId, sequence: 1n, firstIncomplete: 1n } };
  await api.call(Environments.method.write, repeated, 'loop');
  await untilRefused(() => write('loop'));
  const proposed: string[] = [];
  member.tamper = (proposal) => {
    if (proposal.body.kind === 'write') proposed.push(proposal.body.operations[0]!.kind);
    return proposal;
  };
  const operations = [{ environment: 'loop/prod', action: { case: 'delete', value: {} } } as const];
  await Promise.all([repeated, { operations }].map((request) => api.call(Environments.method.write, request, 'loop')));
  expect(proposed).toEqual(['set', 'delete']);
});
