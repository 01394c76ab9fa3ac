import assert from 'node:assert/strict';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Consistency, Environments, Mirrors } from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { CallFailed, TestServer, TestClient } from '../../testing/test-server.ts';
import { ForwardProofs } from '../admission/forward-proof.ts';

/**
 * Deadline that the member enforces, whatever the clock of the client shows. Half of it is for the local state, the rest for the
 * leader.
 */
const defaultDeadlineMs = 1_500;

let leader: FakeMember;
let follower: FakeMember;
let atLeader: TestServer;
let atFollower: TestServer;
let toLeader: TestClient;
let toFollower: TestClient;

beforeEach(async () => {
  leader = FakeMember.alone();
  follower = leader.follower(2);
  atLeader = await TestServer.of(leader, { options: { 'server.default_deadline': defaultDeadlineMs } });
  atFollower = await TestServer.of(follower, { options: { 'server.default_deadline': defaultDeadlineMs } });
  leader.leaderApiAddress = atLeader.address;
  follower.leaderApiAddress = atLeader.address;
  toLeader = new TestClient(atLeader.address);
  toFollower = new TestClient(atFollower.address);
});
afterEach(async () => {
  toLeader.close();
  toFollower.close();
  await Promise.all([atLeader.close(), atFollower.close()]);
  assert.deepEqual([...atLeader.faults, ...atFollower.faults], []);
});

async function write(value: string): Promise<{ revision: bigint; token: string }> {
  const { revision, header } = await toLeader.call(Environments, 'write', { operations: [setOperation('e', { A: value })] });
  return { revision, token: header!.token };
}

async function failureOf(call: Promise<unknown>): Promise<CallFailed> {
  try {
    await call;
  } catch (error) {
    if (error instanceof CallFailed) return error;
    throw error;
  }
  throw new Error('the call succeeded');
}

/** The revision that a read at the follower returns, and the member that served it. */
async function readAtFollower(options: object, settings: object = {}): Promise<[string | undefined, bigint]> {
  const { environment, header } = await toFollower.call(Environments, 'get', { name: 'e', options }, settings);
  return [environment?.variables.at(0)?.value, header!.memberId];
}

describe('reads at a lagging follower', () => {
  let token: string;
  beforeEach(async () => {
    await write('old');
    follower.catchUp();
    ({ token } = await write('new'));
  });

  test('a lagging follower serves an eventual read from its state', async () => {
    expect(await readAtFollower({ consistency: Consistency.EVENTUAL })).toEqual(['old', 2n]);
  });

  test('a lagging follower serves a read-your-writes read without a token, because its client has seen no write', async () => {
    expect(await readAtFollower({ consistency: Consistency.READ_YOUR_WRITES })).toEqual(['old', 2n]);
  });

  test('a lagging follower serves reads within the allowed lag and forwards the others', async () => {
    follower.lagMs = 100;
    const reads = [200, 50].map((ms) =>
      readAtFollower({ consistency: Consistency.EVENTUAL, maxLag: { seconds: 0n, nanos: ms * 1e6 } }),
    );
    expect(await Promise.all(reads)).toEqual([
      ['old', 2n],
      ['new', 1n],
    ]);
  });

  test.each([
    ['a strong read', () => ({ consistency: Consistency.STRONG })],
    ['a read-your-writes read', () => ({ consistency: Consistency.READ_YOUR_WRITES, token })],
    ['an eventual read with a token', () => ({ consistency: Consistency.EVENTUAL, token })],
    ['a read without a consistency', () => ({})],
    ['a read at a revision that the follower does not have yet', () => ({ consistency: Consistency.EVENTUAL, revision: 2n })],
  ])('a lagging follower waits half of the deadline for %s, then forwards the read to the leader', async (_why, options) => {
    expect(await readAtFollower(options())).toEqual(['new', 1n]);
  });

  test('a follower that has caught up serves read-your-writes reads itself', async () => {
    const reading = readAtFollower({ consistency: Consistency.READ_YOUR_WRITES, token });
    setImmediate(() => follower.catchUp());
    expect(await reading).toEqual(['new', 2n]);
  });

  test('a member does not forward a read that was forwarded to it', async () => {
    // The follower uses its own address as that of the leader. The forwarded read returns to it and must not be forwarded again.
    follower.leaderApiAddress = atFollower.address;
    const failure = await failureOf(readAtFollower({ consistency: Consistency.STRONG }));
    expect([failure.code, failure.reason]).toEqual(['UNAVAILABLE', 'FORWARDED_TWICE']);
  });

  test('a member names the leader that it could not reach', async () => {
    follower.leaderApiAddress = '127.0.0.1:1';
    const failure = await failureOf(readAtFollower({ consistency: Consistency.STRONG }));
    expect([failure.code, failure.reason, failure.facts['leader']]).toEqual(['UNAVAILABLE', 'LEADER_UNREACHED', '127.0.0.1:1']);
  });

  test('reads in a pipeline are forwarded too, and their token contains what the leader read', async () => {
    const pipeline = toFollower.stream(Environments, 'pipeline');
    pipeline.send({
      calls: [
        { id: 7n, call: { case: 'get', value: { name: 'e', options: { consistency: Consistency.EVENTUAL, revision: 2n } } } },
      ],
    });
    const response = await pipeline.next();
    expect(response?.results[0]).toMatchObject({
      id: 7n,
      result: { case: 'get', value: { environment: { modifyRevision: 2n } } },
    });
    expect(response?.header?.revision).toBe(2n);
    pipeline.end();
    expect(await pipeline.next()).toBeNull();
  });

  test('a follower forwards requests for the status of a mirror to the leader', async () => {
    const mirror = { name: 'm', scope: '/', target: { provider: { case: 'file', value: { directory: '/tmp/m' } } } } as const;
    await toLeader.call(Mirrors, 'create', { mirror });
    const { header } = await toFollower.call(Mirrors, 'status', { name: 'm' });
    expect(header?.memberId).toBe(1n);
  });
});

test('a client receives the refusal of the leader unchanged', async () => {
  await write('x');
  const failure = await failureOf(toFollower.call(Environments, 'get', { name: 'none' }));
  expect([failure.code, failure.reason, failure.facts['environment']]).toEqual(['NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'none']);
});

test('a token with an index above the log of the leader is refused at the deadline', async () => {
  const other = FakeMember.alone();
  const otherCluster = await TestServer.of(other);
  const otherClient = new TestClient(otherCluster.address);
  let token = '';
  for (const value of ['1', '2', '3']) {
    token = (await otherClient.call(Environments, 'write', { operations: [setOperation('e', { A: value })] })).header!.token;
  }
  otherClient.close();
  await otherCluster.close();
  const failure = await failureOf(toLeader.call(Environments, 'get', { name: 'e', options: { token } }));
  expect([failure.code, failure.reason]).toEqual(['OUT_OF_RANGE', 'TOKEN_AHEAD']);
});

describe('reads without a leader', () => {
  beforeEach(async () => {
    await write('kept');
    follower.catchUp();
    leader.leaderless = true;
    follower.leaderless = true;
  });

  test('an eventual read succeeds without a leader', async () => {
    expect(await readAtFollower({ consistency: Consistency.EVENTUAL })).toEqual(['kept', 2n]);
  });

  test.each([
    ['a strong read', { consistency: Consistency.STRONG }, 'NO_LEADER'],
    ['a read with an allowed lag', { consistency: Consistency.EVENTUAL, maxLag: { seconds: 1n, nanos: 0 } }, 'TOO_STALE'],
  ])('%s fails without a leader and can be retried', async (_why, options, reason) => {
    const failure = await failureOf(readAtFollower(options));
    expect([failure.code, failure.reason]).toEqual(['UNAVAILABLE', reason]);
  });
});

describe('results of failed proposals', () => {
  const cases = [
    ['no-leader', 'UNAVAILABLE', 'NO_LEADER'],
    ['too-busy', 'UNAVAILABLE', 'TOO_BUSY'],
    ['stopping', 'UNAVAILABLE', 'STOPPING'],
    ['outcome-unknown', 'UNKNOWN', 'OUTCOME_UNKNOWN'],
    ['deadline-exceeded', 'DEADLINE_EXCEEDED', 'DEADLINE_EXCEEDED'],
  ] as const;
  test.each(cases)('a write that meets %s ends with %s', async (code, grpcCode, reason) => {
    leader.proposalsFailWith = code;
    const failure = await failureOf(write('x'));
    expect([failure.code, failure.reason]).toEqual([grpcCode, reason]);
  });
});

test('the configuration sets the consistency of requests that do not specify one', async () => {
  await write('old');
  follower.catchUp();
  await write('new');
  const relaxed = await TestServer.of(follower, { options: { 'distributed.consistency_level': 'eventual' } });
  const client = new TestClient(relaxed.address);
  const { environment } = await client.call(Environments, 'get', { name: 'e' });
  expect(environment?.variables.at(0)?.value).toBe('old');
  client.close();
  await relaxed.close();
});

describe('clients cannot pretend to be members', () => {
  const claim = { 'env-cli-forwarded-by': '2', 'env-cli-principal': 'member 2' };
  test.each([
    ['without a proof', {}],
    ['with an invalid proof', { 'env-cli-forward-proof-bin': Buffer.alloc(32) }],
    ['with a proof of the wrong length', { 'env-cli-forward-proof-bin': Buffer.from('x') }],
  ])('a client that pretends to forward a call is refused, %s, and nothing is written', async (_why, proof) => {
    await write('before');
    const metadata = { ...claim, ...proof };
    const request = { operations: [setOperation('e', { A: 'after' })] };
    const failure = await failureOf(toLeader.call(Environments, 'write', request, { metadata }));
    expect([failure.code, failure.reason]).toEqual(['UNAUTHENTICATED', 'FORWARD_UNPROVEN']);
    expect(failure.message).toContain('Omit the header');
    expect(leader.revision).toBe(1);
  });

  test('the history names an unauthenticated client as unauthenticated, whatever name it claims', async () => {
    const request = { operations: [setOperation('e', { A: '1' })] };
    await toLeader.call(Environments, 'write', request, { metadata: { 'env-cli-principal': 'member 2' } });
    const { changes } = await toLeader.call(Environments, 'history', { name: 'e' });
    expect(changes.map(({ principal }) => principal)).toEqual(['unauthenticated']);
  });

  test('the proof of a forwarded call is not valid for another method, another member or another user', async () => {
    await write('x');
    const proofs = new ForwardProofs(leader);
    const made = { memberId: 2, groups: [], principal: 'unauthenticated', path: '/envcli.v1.Environments/Get' };
    await new Promise(setImmediate);
    const proof = Buffer.from(proofs.prove(made)!);
    proofs.close();
    const metadata = (forwardedBy: string, principal: string) => ({
      metadata: {
        'env-cli-forwarded-by': forwardedBy,
        'env-cli-principal': principal,
        'env-cli-forward-proof-bin': proof,
      },
    });
    const get = (settings: object) => toLeader.call(Environments, 'get', { name: 'e' }, settings);
    expect((await get(metadata('2', 'unauthenticated'))).environment?.name).toBe('e');
    const others = [
      get(metadata('3', 'unauthenticated')),
      get(metadata('2', 'alice')),
      toLeader.call(Environments, 'history', { name: 'e' }, metadata('2', 'unauthenticated')),
    ];
    expect((await Promise.all(others.map(failureOf))).map(({ reason }) => reason)).toEqual([
      'FORWARD_UNPROVEN',
      'FORWARD_UNPROVEN',
      'FORWARD_UNPROVEN',
    ]);
  });
});
