import { afterEach, describe, expect, test } from '@jest/globals';
import { create, fromBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { Access, AccessMode, Environments, View, WatchRequestSchema } from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import type { FaultSink } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { AccessControl } from './access-control.ts';

const faults: FaultSink = { unexpected: () => undefined, broken: () => undefined };
const open: InProcessApi[] = [];
afterEach(async () => {
  for (const api of open.splice(0)) await api.close();
});

async function apiOf(member: FakeMember): Promise<InProcessApi> {
  const api = await InProcessApi.of(member, { deadlineMs: 2_000, faults, hasTls: true });
  open.push(api);
  return api;
}

const give = (subject: string, role: string) =>
  ({ edit: { case: 'give', value: { subject, role, namespace: role === 'admin' ? '*' : '' } } }) as const;
const revoke = (subject: string, role: string) => ({ edit: { case: 'revoke', value: { subject, role } } }) as const;
const mode = (value: AccessMode) => ({ edit: { case: 'setMode', value } }) as const;
const change = (api: InProcessApi, ...edits: (ReturnType<typeof give> | ReturnType<typeof revoke> | ReturnType<typeof mode>)[]) =>
  api.call(Access.method.change, { edits }, 'root');

async function outcomeOf(pending: Promise<unknown>): Promise<string> {
  return pending.then(
    () => 'allowed',
    (error: unknown) => (error instanceof Refused ? error.refusal.code : String(error)),
  );
}

const write = (api: InProcessApi, who: string) =>
  outcomeOf(
    api.call(
      Environments.method.write,
      {
        operations: [{ environment: 'a', action: { case: 'set', value: { createIfAbsent: true, variables: [{ name: 'A' }] } } }],
      },
      who,
    ),
  );
const read = (api: InProcessApi, who: string) => outcomeOf(api.call(Environments.method.get, { name: 'a' }, who));

describe('the mode of access control', () => {
  test('off: everything is allowed, and nothing is recorded', async () => {
    const api = await apiOf(FakeMember.alone());
    await change(api, give('bob', 'viewer'));
    expect([await write(api, 'bob'), await read(api, 'eve')]).toEqual(['allowed', 'allowed']);
    expect(api.modules.get(AccessControl).denials.newest()).toEqual([]);
  });

  test('dry-run: everything is allowed, and the calls that the rules deny are recorded', async () => {
    const api = await apiOf(FakeMember.alone());
    await change(api, give('bob', 'viewer'), mode(AccessMode.DRY_RUN));
    expect([await write(api, 'bob'), await read(api, 'bob'), await write(api, 'bob')]).toEqual(['allowed', 'allowed', 'allowed']);
    expect(api.modules.get(AccessControl).denials.newest()).toMatchObject([
      { identity: { principal: 'bob' }, demand: { verb: 'write', name: 'a' }, isDryRun: true, count: 2 },
    ]);
  });

  test('on: a call is allowed only by a grant, and each denial is counted once', async () => {
    const api = await apiOf(FakeMember.alone());
    await change(api, give('root', 'admin'), give('ed', 'editor'), give('bob', 'viewer'), mode(AccessMode.ON));
    expect([await write(api, 'ed'), await write(api, 'bob'), await read(api, 'bob')]).toEqual([
      'allowed',
      'access-denied',
      'allowed',
    ]);
    expect(api.modules.get(AccessControl).denials.newest()).toMatchObject([
      { identity: { principal: 'bob' }, demand: { verb: 'write' }, isDryRun: false, count: 1 },
    ]);
  });
});

describe('a member that lags', () => {
  test('asks for the newest rules before it denies a call', async () => {
    const leader = FakeMember.alone();
    const follower = leader.follower(2);
    const [first, second] = [await apiOf(leader), await apiOf(follower)];
    await change(first, give('root', 'admin'), mode(AccessMode.ON));
    follower.catchUp();
    await write(first, 'root');
    await change(first, give('bob', 'viewer'));
    const reading = read(second, 'bob');
    follower.catchUp();
    expect(await reading).toBe('allowed');
  });

  test('uses the rules of a snapshot that replaces its state', async () => {
    const [member, newer] = [FakeMember.alone(), FakeMember.alone()];
    const api = await apiOf(member);
    expect(await write(api, 'eve')).toBe('allowed');
    const other = await apiOf(newer);
    await write(other, 'root');
    await change(other, give('root', 'admin'), mode(AccessMode.ON));
    member.replaceStateWith(newer);
    expect([await read(api, 'eve'), await write(api, 'eve')]).toEqual(['access-denied', 'access-denied']);
  });
});

test('a caller can give only rights that it has itself, and only where it has them', async () => {
  const api = await apiOf(FakeMember.alone());
  await change(api, give('root', 'admin'), give('max', 'maintainer'), give('ed', 'editor'), mode(AccessMode.ON));
  const giveAs = (who: string, subject: string, role: string, namespace = '') =>
    outcomeOf(api.call(Access.method.change, { edits: [{ edit: { case: 'give', value: { subject, role, namespace } } }] }, who));
  expect(await giveAs('max', 'new', 'editor')).toBe('allowed');
  expect(await giveAs('max', 'new', 'editor', 'other')).toBe('grant-exceeds');
  expect(await giveAs('max', 'max', 'admin', '*')).toBe('grant-exceeds');
  expect(await giveAs('ed', 'ed', 'viewer')).toBe('grant-exceeds');
  expect(await outcomeOf(api.call(Access.method.change, { edits: [revoke('root', 'viewer')] }, 'ed'))).toBe('grant-exceeds');
});

test('a caller that is not an administrator can revoke rights once a second', async () => {
  const api = await apiOf(FakeMember.alone());
  await change(
    api,
    give('root', 'admin'),
    give('max', 'maintainer'),
    give('a', 'viewer'),
    give('b', 'viewer'),
    mode(AccessMode.ON),
  );
  const revokeAs = (who: string, subject: string) =>
    outcomeOf(api.call(Access.method.change, { edits: [revoke(subject, 'viewer')] }, who));
  expect([await revokeAs('max', 'a'), await revokeAs('max', 'b'), await revokeAs('root', 'b')]).toEqual([
    'allowed',
    'too-busy',
    'allowed',
  ]);
});

test('a caller cannot give a right that outlasts its own', async () => {
  const api = await apiOf(FakeMember.alone());
  const inAnHour = timestampFromMs(Date.now() + 3_600_000);
  const inTwoHours = timestampFromMs(Date.now() + 7_200_000);
  const edit = (subject: string, role: string, expireTime?: typeof inAnHour) =>
    ({ edit: { case: 'give', value: { subject, role, ...(expireTime === undefined ? {} : { expireTime }) } } }) as const;
  await api.call(
    Access.method.change,
    { edits: [give('root', 'admin'), edit('tom', 'maintainer', inAnHour), mode(AccessMode.ON)] },
    'root',
  );
  const asTom = (...parts: Parameters<typeof edit>) =>
    outcomeOf(api.call(Access.method.change, { edits: [edit(...parts)] }, 'tom'));
  expect(await asTom('tom', 'maintainer')).toBe('grant-exceeds');
  expect(await asTom('new', 'viewer', inTwoHours)).toBe('grant-exceeds');
  expect(await asTom('new', 'viewer', inAnHour)).toBe('allowed');
});

test('a denied request is checked for its size and its names before its rights, and cannot fill the memory', async () => {
  const api = await apiOf(FakeMember.alone());
  await change(api, give('root', 'admin'), mode(AccessMode.ON));
  const long = 'x'.repeat(1_000_000);
  expect(await outcomeOf(api.call(Environments.method.get, { name: long }, 'eve'))).toBe('invalid');
  const names = Array.from({ length: 100_000 }, (_, at) => `n${at}`);
  expect(await outcomeOf(api.call(Environments.method.batchGet, { names }, 'eve'))).toBe('invalid');
  expect(await outcomeOf(api.call(Environments.method.batchGet, { names: names.slice(0, 1_000) }, 'eve'))).toBe('access-denied');
  expect(api.modules.get(AccessControl).denials.newest().length).toBeLessThanOrEqual(100);
});

test('the watch of a blocked identity ends before the next change', async () => {
  const api = await apiOf(FakeMember.alone());
  const call = api.start(Environments.method.watch, 'eve');
  const messages = api.responses(call)[Symbol.asyncIterator]();
  const next = async () => fromBinary(Environments.method.watch.output, (await messages.next()).value as Uint8Array).event;
  const start = { scope: { case: 'name', value: 'a' }, view: View.FULL } as const;
  call.send(create(WatchRequestSchema, { watchId: 1n, action: { case: 'start', value: start } }));
  expect(await next()).toMatchObject({ case: 'started' });
  await write(api, 'root');
  expect(await next()).toMatchObject({ case: 'changes' });
  const block = { edit: { case: 'limitIdentity', value: { subject: 'eve', blocked: true } } } as const;
  await api.call(Access.method.change, { edits: [block] }, 'root');
  await write(api, 'root');
  await expect(next()).rejects.toMatchObject({ refusal: { code: 'identity-blocked', principal: 'eve' } });
});
