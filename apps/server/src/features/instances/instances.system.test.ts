import assert from 'node:assert/strict';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { until } from '@env-cli/support/testing';
import { Consistency, Environments, View, type WatchStartSchema } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { Reads } from '../../calls/reads/reads.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { setOperation } from '../../testing/operations.ts';
import { TestClient, TestServer } from '../../testing/test-server.ts';

const leader = FakeMember.alone();
const follower = leader.follower(2);
const full = { view: View.FULL };
let atLeader: TestServer;
let atFollower: TestServer;
let toLeader: TestClient;
let toFollower: TestClient;
let name: string;
let testCount = 0;

const secondAt = (apiAddress: string) => [{ ...leader.view().members[0]!, memberId: 2, apiAddress }];

beforeAll(async () => {
  [atLeader, atFollower] = await Promise.all([TestServer.of(leader), TestServer.of(follower)]);
  leader.leaderApiAddress = follower.leaderApiAddress = atLeader.address;
  toLeader = new TestClient(atLeader.address);
  toFollower = new TestClient(atFollower.address);
});
beforeEach(() => {
  name = `case-${++testCount}/prod`;
  leader.others = secondAt(atFollower.address);
  follower.lagMs = 0;
});
afterAll(async () => {
  toLeader.close();
  toFollower.close();
  await Promise.all([atLeader.close(), atFollower.close()]);
  assert.deepEqual([...atLeader.faults, ...atFollower.faults], []);
});

async function write(value: string, { reachesFollower = true } = {}): Promise<bigint> {
  const { revision } = await toLeader.call(Environments, 'write', { operations: [setOperation(name, { A: value, B: 'b' })] });
  if (reachesFollower) follower.catchUp();
  return revision;
}

async function listed(): Promise<[bigint, boolean][]> {
  const { instances, incomplete } = await toLeader.call(Environments, 'instances', { name });
  assert.deepEqual(incomplete, []);
  return instances.map(({ revision, subscribed }) => [revision, subscribed]);
}

async function watch(client: TestClient, start: MessageInitShape<typeof WatchStartSchema>) {
  const stream = client.stream(Environments, 'watch');
  stream.send({ watchId: 1n, action: { case: 'start', value: { scope: { case: 'name', value: name }, ...start } } });
  await stream.find(({ event }) => event.case === 'started');
  return stream;
}

test('a read at any member makes an instance, which is behind after a write', async () => {
  const first = await write('1');
  await toFollower.call(Environments, 'get', { name, options: full });
  const revision = await write('2');
  expect(await toLeader.call(Environments, 'instances', { name })).toMatchObject({
    revision,
    instances: [{ principal: 'unauthenticated', host: '127.0.0.1', revision: first, subscribed: false, readTime: {} }],
    memberReport: { length: 0 },
  });
  await toLeader.call(Environments, 'batchGet', { names: ['none', name], options: full });
  expect(await listed()).toEqual([[revision, false]]);
});

test('masked reads, lists of instances and reads of a wrong name take no space', async () => {
  await write('1');
  const { memory } = atLeader.modules.get(Reads);
  const { count } = memory;
  await toLeader.call(Environments, 'get', { name, unlessRevision: 1n });
  await toLeader.call(Environments, 'batchGet', { names: [name] });
  await toLeader.call(Environments, 'instances', { name, options: full });
  await expect(toLeader.call(Environments, 'get', { name: 'none', options: full })).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect([await listed(), memory.count]).toEqual([[], count]);
});

test('a read of an earlier revision has that revision, and a read of one variable does not hide an old state', async () => {
  const [first, second] = [await write('1'), await write('2')];
  await toLeader.call(Environments, 'get', { name, variables: ['B'], options: { ...full, revision: first } });
  expect(await listed()).toEqual([[first, false]]);
  await toLeader.call(Environments, 'get', { name, options: full });
  await write('3');
  await toLeader.call(Environments, 'get', { name, variables: ['B'], options: full });
  await toLeader.call(Environments, 'get', { name, options: { ...full, revision: first } });
  expect(await listed()).toEqual([[second, false]]);
});

test.each(['get', 'batchGet', 'pipeline', 'unchanged'])(
  'a forwarded %s counts only at the member of its client',
  async (kind) => {
    const revision = await write('1', { reachesFollower: false });
    follower.lagMs = 60_000;
    const { memory } = atLeader.modules.get(Reads);
    const { count } = memory;
    const options = { ...full, consistency: Consistency.EVENTUAL, maxLag: { seconds: 1n } };
    if (kind === 'get') await toFollower.call(Environments, 'get', { name, options });
    else if (kind === 'unchanged') await toFollower.call(Environments, 'get', { name, options, unlessRevision: revision });
    else if (kind === 'batchGet') await toFollower.call(Environments, 'batchGet', { names: [name], options });
    else {
      const stream = toFollower.stream(Environments, 'pipeline');
      stream.send({ calls: [{ id: 1n, call: { case: 'get', value: { name, options } } }] });
      await stream.next();
      stream.cancel();
    }
    expect([await listed(), memory.count]).toEqual([[[revision, kind === 'unchanged']], count]);
  },
);

test('the watch at a lagging member decides the revision of its caller, until it ends', async () => {
  const first = await write('1');
  const prefix = { case: 'prefix', value: `case-${testCount}/` } as const;
  const [slow, fast] = [await watch(toFollower, { ...full, scope: prefix }), await watch(toLeader, full)];
  const second = await write('2', { reachesFollower: false });
  await fast.find(({ event }) => event.case === 'changes');
  expect(await listed()).toEqual([[first, true]]);
  follower.catchUp();
  await slow.find(({ event }) => event.case === 'changes');
  expect(await listed()).toEqual([[second, true]]);
  for (const stream of [slow, fast]) stream.cancel();
  await until(async () => (await listed()).length === 0);
});

test('a watch for other labels, and masked watches like those of the console, subscribe no reader', async () => {
  const revision = await write('1');
  await toLeader.call(Environments, 'get', { name, options: full });
  const starts = [
    { ...full, selector: 'team=none' },
    {},
    { startRevision: revision },
    { namesOnly: true, startRevision: revision },
  ];
  const streams = await Promise.all(starts.map((start) => watch(toLeader, start)));
  expect(await listed()).toEqual([[revision, false]]);
  for (const stream of streams) stream.cancel();
});

test('a member that does not respond makes the list incomplete, and not empty', async () => {
  await write('1');
  await toFollower.call(Environments, 'get', { name, options: full });
  // The second address belongs to another member now.
  for (const address of [`127.0.0.1:${(await freePorts(1))[0]}`, atLeader.address]) {
    leader.others = secondAt(address);
    expect(await toLeader.call(Environments, 'instances', { name })).toMatchObject({
      instances: [],
      incomplete: ['member 2 does not respond'],
    });
  }
});

test('a poller that learns of a deletion has its revision', async () => {
  const unlessRevision = await write('1');
  await toLeader.call(Environments, 'get', { name, options: full, unlessRevision });
  const operations = [{ environment: name, action: { case: 'delete', value: {} } } as const];
  const { revision } = await toLeader.call(Environments, 'write', { operations });
  expect(await listed()).toEqual([[unlessRevision, true]]);
  await expect(toLeader.call(Environments, 'get', { name, options: full, unlessRevision })).rejects.toMatchObject({
    code: 'NOT_FOUND',
  });
  expect(await listed()).toEqual([[revision, true]]);
});

test.each([{ name: 'UPPER' }, { name: 'a', options: { revision: 1n } }, { name: 'a', options: { home: '*' } }])(
  'an invalid request for instances is refused (%#)',
  async (request) => {
    await expect(toLeader.call(Environments, 'instances', request)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  },
);
