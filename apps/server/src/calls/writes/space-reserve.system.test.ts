import { setImmediate as settled } from 'node:timers/promises';

import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readProgress } from '@env-cli/keyspace';
import { Access, ChangeRequests, Cluster, Environments, Policies, Sessions } from '@env-cli/wire';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';

import { RequestWorker } from '../../features/change-requests/request-worker.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import type { Refused } from '../errors/refusal.ts';
import { rpcStatusOf } from '../errors/status.ts';
import { AccessControl } from '../rights/access-control.ts';
import { SECRETS } from '../secrets/secrets.ts';
import { SpaceReserve } from './space-reserve.ts';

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

const createToken = (caller: string, name: string) => {
  const expireTime = timestampFromMs(Date.now() + 86_400_000);
  return api.call(Access.method.createToken, { service: `loop/${name}`, expireTime }, caller);
};
const writeAs = (token: string) => api.call(Environments.method.write, largeWrite('loop'), token);
const schedule = (token: string) => {
  const operations = [setOperation(`loop/e${count}`, { A: `${count++}`.padEnd(60_000, 'x') }, false)];
  const runTime = timestampFromMs(member.nowMs + 600_000);
  return api.call(ChangeRequests.method.submit, { write: { operations }, runTime }, token);
};
const fillTo = async (percent: number): Promise<void> => {
  while (usedPercent() < percent) await api.call(Environments.method.write, largeWrite('shop'), 'root');
};

const putSchema = () => {
  const variables = Array.from({ length: 40 }, (_, at) => ({ name: `V${at}`, description: 'x'.repeat(1_000) }));
  const policy = { name: `p${count}`, scope: `loop/p${count++}/`, kind: { case: 'schema', value: { variables } } } as const;
  return api.call(Policies.method.put, { policy }, 'loop');
};

describe('the services and requests of one person', () => {
  beforeEach(() => switchAccessOn(member, [...grants, grantOf('service:default/loop/*', 'maintainer', 'loop/')]));
  afterEach(() => void jest.restoreAllMocks());

  test.each<[string, (name: string) => Promise<string>]>([
    ['a person has created', async (name) => (await createToken('loop', name)).token],
    [
      'the services of a person have created',
      async (name) => (await createToken((await createToken('loop', `${name}-maker`)).token, name)).token,
    ],
    [
      'services have created whose tokens are deleted',
      async (name) => {
        const maker = await createToken('loop', `${name}-maker`);
        const { token } = await createToken(maker.token, name);
        await changeAccess(member, [{ kind: 'delete-token', id: maker.id }]);
        return token;
      },
    ],
  ])('many services that %s do not fill the reserve', async (_who, tokenOf) => {
    await fillTo(85);
    let refusal: Refused['refusal'] | undefined;
    for (let n = 0; n < 12; n++) {
      const token = await tokenOf(`s${n}`);
      refusal = await untilRefused(() => writeAs(token));
    }
    expect([refusal!.code, usedPercent()]).toEqual(['space-reserved', 91]);
    expect(rpcStatusOf(refusal!).message).toMatch(/because (loop and the services that loop has created|services whose creator)/);
    expect(await write('shop')).toMatchObject({ changed: true });
  });

  test.each([
    ['one looping service', 'loop', 1],
    ['several looping services of an administrator', 'root', 3],
  ])('after %s, another service of the same creator can still write', async (_what, creator, loops) => {
    await fillTo(85);
    for (let n = 0; n < loops; n++) {
      const { token } = await createToken(creator, `s${n}`);
      await untilRefused(() => writeAs(token));
    }
    expect(await writeAs((await createToken(creator, 'quiet')).token)).toMatchObject({ changed: true });
  });

  test('scheduled changes count for their author, also if they arrive at once', async () => {
    await fillTo(90);
    const { token } = await createToken('loop', 'planner');
    const results = await Promise.allSettled(Array.from({ length: 40 }, () => schedule(token)));
    expect(results.at(-1)).toMatchObject({ reason: { refusal: { code: 'space-reserved' } } });
    expect(usedPercent()).toBe(91);
    const heavy = api.modules.get(SpaceReserve).additions();
    expect(heavy).toContainEqual(expect.objectContaining({ principal: 'service:default/loop/planner', isHeavy: true }));
  });

  test('scheduled changes from before the shortage wait at the reserve, and run when there is space', async () => {
    jest.spyOn(Date, 'now').mockImplementation(() => member.nowMs);
    for (let n = 0; n < 45; n++) await schedule('loop');
    await fillTo(88);
    const { modules } = api;
    const parts = {
      member,
      secrets: modules.get(SECRETS),
      access: modules.get(AccessControl),
      reserve: modules.get(SpaceReserve),
    };
    const work = () => new RequestWorker({ ...parts, log: { warn: () => undefined } }).run();
    member.nowMs += 600_000;
    await work();
    expect(usedPercent()).toBe(90);
    await api.call(Cluster.method.setQuota, { quotaBytes: BigInt(2 * quotaBytes) }, 'root');
    await work();
    expect((await api.call(Environments.method.list, { prefix: 'loop/' }, 'root')).environments).toHaveLength(45);
  });

  test('schemas count for their author', async () => {
    await fillTo(90);
    expect([await untilRefused(putSchema), usedPercent()]).toMatchObject([{ code: 'space-reserved' }, 91]);
  });
});
