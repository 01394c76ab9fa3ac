import assert from 'node:assert/strict';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { readProgress } from '@env-cli/keyspace';
import { AlarmKind, Cluster, Environments, MemberRole, Sessions } from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { type CallFailed, TestServer, TestClient } from '../../testing/test-server.ts';
import type { OptionValues } from '../../base/options/table.ts';

let leader: FakeMember;
let follower: FakeMember;
let serving: TestServer;
let client: TestClient;

beforeEach(async () => {
  leader = FakeMember.alone();
  follower = leader.follower(2);
  serving = await TestServer.of(leader);
  client = new TestClient(serving.address);
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.deepEqual(serving.faults, []);
});

async function write(value: string): Promise<void> {
  await client.call(Environments, 'write', { operations: [setOperation('a', { A: value })] });
}

const compactOlderThan = (seconds: bigint) => client.call(Cluster, 'compact', { olderThan: { seconds } });

async function reasonOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'answered',
    (error: CallFailed) => error.reason,
  );
}

describe('the status of the cluster', () => {
  test('the status shows the contacted member, also without a leader', async () => {
    await write('1');
    leader.leaderless = true;
    expect(await client.call(Cluster, 'status', {})).toMatchObject({
      clusterId: 'c1'.repeat(16),
      epoch: 1n,
      memberId: 1n,
      role: MemberRole.CANDIDATE,
      leaderId: 0n,
      revision: 1n,
      storeBytes: 1_000n,
      nodeVersion: process.versions.node,
      opensslVersion: process.versions.openssl,
    });
  });

  test('the status shows equal hashes on members with equal states', async () => {
    await write('1');
    follower.catchUp();
    const other = await TestServer.of(follower);
    const toOther = new TestClient(other.address);
    const [here, there] = [await client.call(Cluster, 'status', {}), await toOther.call(Cluster, 'status', {})];
    expect(here.hashes).toEqual(there.hashes);
    expect(here.hashes.map(({ table }) => table)).toEqual([
      'environments',
      'changes',
      'mirrors',
      'outbox',
      'deliveries',
      'sessions',
      'access',
      'conflicts',
      'shared',
      'links',
      'policies',
      'requests',
    ]);
    await write('2');
    expect((await client.call(Cluster, 'status', {})).hashes).not.toEqual(there.hashes);
    toOther.close();
    await other.close();
  });

  test('the members call returns all members', async () => {
    const { members } = await client.call(Cluster, 'members', {});
    expect(members).toMatchObject([{ memberId: 1n, role: MemberRole.LEADER, connected: true }]);
  });
});

async function activeAlarms() {
  return (await client.call(Cluster, 'alarms', {})).alarms;
}

function raise(alarm: 'state-rotten' | 'state-disagreed', member: number) {
  return leader.propose(
    {
      level: 1,
      group: 1,
      namespace: 'default',
      principal: 'test',
      authorisationRevision: 0,
      session: null,
      reason: new Uint8Array(),
      body: { kind: 'raise-alarm', alarm, member, index: 5 },
    },
    Infinity,
  );
}

describe('alarms', () => {
  test('an alarm stays in the status until an operator clears it, and clearing a missing alarm succeeds', async () => {
    expect(await activeAlarms()).toEqual([]);
    await raise('state-rotten', 1);
    const alarm = {
      kind: AlarmKind.STATE_ROTTEN,
      memberId: 1n,
      index: 5n,
      raisedTime: { nanos: 0 },
      nextStep: expect.stringContaining("Check the disk. Run 'env-cli-server repair'"),
    };
    expect(await activeAlarms()).toMatchObject([alarm]);
    expect(await client.call(Cluster, 'status', {})).toMatchObject({ alarms: [alarm] });
    const clear = (kind: AlarmKind, memberId: bigint) => client.call(Cluster, 'alarms', { clear: [{ kind, memberId }] });
    expect((await clear(AlarmKind.STATE_DISAGREED, 0n)).alarms).toMatchObject([alarm]);
    expect((await clear(AlarmKind.STATE_ROTTEN, 1n)).alarms).toEqual([]);
    expect(await client.call(Cluster, 'status', {})).toMatchObject({ alarms: [] });
  });

  test('a request with an invalid alarm or too many alarms clears nothing', async () => {
    await raise('state-rotten', 1);
    const right = { kind: AlarmKind.STATE_ROTTEN, memberId: 1n };
    for (const clear of [
      [right, { kind: AlarmKind.UNSPECIFIED }],
      [right, { kind: 99 as AlarmKind }],
      [{ ...right, memberId: 1n << 40n }],
      Array.from({ length: 65 }, () => right),
    ])
      expect(await reasonOf(client.call(Cluster, 'alarms', { clear }))).toBe('INVALID_FIELD');
    expect(await activeAlarms()).toHaveLength(1);
  });
});

describe('the quota', () => {
  test('a full state refuses growth with NOSPACE, accepts deletions, and raises an alarm', async () => {
    const quotaBytes = 16n * 2n ** 20n;
    const response = await client.call(Cluster, 'setQuota', { quotaBytes });
    expect(response).toMatchObject({ quotaBytes, stateBytes: 0n });
    const value = 'x'.repeat(250_000);
    const fill = (at: number) => client.call(Environments, 'write', { operations: [setOperation(`e${at}`, { A: value })] });
    let written = 0;
    let refused: CallFailed | undefined;
    for (; written < 100 && refused === undefined; written++)
      refused = await fill(written).then(
        () => undefined,
        (error) => error,
      );
    const { stateBytes } = await client.call(Cluster, 'status', {});
    expect(refused).toMatchObject({
      code: 'RESOURCE_EXHAUSTED',
      reason: 'NOSPACE',
      facts: { state_bytes: String(stateBytes), quota_bytes: String(quotaBytes) },
    });
    expect(await client.call(Cluster, 'status', {})).toMatchObject({
      quotaBytes,
      alarms: [{ kind: AlarmKind.SPACE_LOW, memberId: 0n }],
    });
    expect(stateBytes).toBeGreaterThanOrEqual(quotaBytes);
    await client.call(Environments, 'write', { operations: [{ environment: 'e0', action: { case: 'delete', value: {} } }] });
    await client.call(Cluster, 'setQuota', { quotaBytes: quotaBytes * 2n });
    await fill(written);
  });

  test('an invalid quota is refused and changes nothing', async () => {
    const { quotaBytes } = await client.call(Cluster, 'status', {});
    // The last value does not fit into the state file of this member.
    for (const wrong of [0n, -1n, 1n << 40n, 2n ** 29n + 1n]) {
      expect(await reasonOf(client.call(Cluster, 'setQuota', { quotaBytes: wrong }))).toBe('INVALID_FIELD');
    }
    expect(await client.call(Cluster, 'status', {})).toMatchObject({ quotaBytes });
  });
});

describe('compaction', () => {
  test('a compaction deletes the history before a revision and keeps the revision itself', async () => {
    for (const value of ['1', '2', '3']) await write(value);
    const { compactedRevision } = await client.call(Cluster, 'compact', { revision: 2n });
    expect(compactedRevision).toBe(2n);
    const at = (revision: bigint) => client.call(Environments, 'get', { name: 'a', options: { revision } });
    expect((await at(2n)).environment?.variables[0]?.value).toBe('2');
    expect(await reasonOf(at(1n))).toBe('COMPACTED');
  });

  test('a compaction by age deletes only changes of at least that age', async () => {
    for (const value of ['1', '2', '3']) await write(value);
    const ageSeconds = BigInt(Math.floor((Date.now() - readProgress(leader.tables).peopleTimeMs) / 1000));
    expect(await compactOlderThan(ageSeconds + 3600n)).toMatchObject({ compactedRevision: 0n });
    expect(await compactOlderThan(ageSeconds - 3600n)).toMatchObject({ compactedRevision: 3n });
    expect(await compactOlderThan(2n ** 62n)).toMatchObject({ compactedRevision: 3n });
  });

  test.each([
    ['an age of 0', { olderThan: {} }],
    ['a negative age', { olderThan: { seconds: -1n } }],
    ['a malformed age', { olderThan: { seconds: 5n, nanos: -1 } }],
    ['an age together with a revision', { olderThan: { seconds: 5n }, revision: 1n }],
  ])('a compaction refuses %s', async (_what, request) => {
    expect(await reasonOf(client.call(Cluster, 'compact', request))).toBe('INVALID_FIELD');
  });

  test('a compaction refuses future and invalid revisions', async () => {
    expect(await reasonOf(client.call(Cluster, 'compact', { revision: 99n }))).toBe('REVISION_IN_FUTURE');
    expect(await reasonOf(client.call(Cluster, 'compact', { revision: -1n }))).toBe('INVALID_FIELD');
  });
});

describe('sessions', () => {
  const sessionId = new Uint8Array(16).fill(3);

  test('a session opens once for repeated requests, returns its lifetime, and can be kept alive', async () => {
    const { timeToLive } = await client.call(Sessions, 'open', { sessionId });
    expect(timeToLive).toMatchObject({ seconds: 3_600n });
    await client.call(Sessions, 'open', { sessionId });
    expect(await reasonOf(client.call(Sessions, 'keepAlive', { sessionId }))).toBe('answered');
  });

  test('a closed session is unknown and executes nothing', async () => {
    await client.call(Sessions, 'open', { sessionId });
    await client.call(Sessions, 'close', { sessionId });
    const session = { sessionId, sequence: 1n, firstIncomplete: 1n };
    expect(await reasonOf(client.call(Environments, 'write', { operations: [setOperation('a', { A: '1' })], session }))).toBe(
      'SESSION_UNKNOWN',
    );
    expect(await reasonOf(client.call(Sessions, 'keepAlive', { sessionId }))).toBe('SESSION_UNKNOWN');
    expect(leader.revision).toBe(0);
  });

  test('a session id has 16 bytes', async () => {
    expect(await reasonOf(client.call(Sessions, 'open', { sessionId: new Uint8Array(15) }))).toBe('INVALID_FIELD');
  });
});

async function restartWith(options: Partial<OptionValues>): Promise<void> {
  client.close();
  await serving.close();
  serving = await TestServer.of(leader, { options });
  client = new TestClient(serving.address);
}

test.each([
  ['none', true, ''],
  ['azure', true, 'azure-key-vault'],
  ['gcp', true, 'gcp-secret-manager'],
  ['aws', false, ''],
] as const)('the default cloud %s with cloud.enabled = %s selects the provider %p', async (cloud, enabled, provider) => {
  await restartWith({ 'cloud.default_provider': cloud, 'cloud.enabled': enabled });
  expect(await client.call(Cluster, 'defaults', {})).toMatchObject({ provider, cloudsImitated: false });
});

test('a member with cloud.imitated reports that its cloud stores are imitations', async () => {
  await restartWith({ 'cloud.imitated': true });
  expect(await client.call(Cluster, 'defaults', {})).toMatchObject({ cloudsImitated: true });
});

test('a member that runs alone adds no member, and recommends no readers', async () => {
  await restartWith({ 'distributed.enabled': false, 'autoscaling.enabled': true });
  await expect(client.call(Cluster, 'addMember', { memberId: 3n, peerAddress: serving.address })).rejects.toThrow(
    'restart it with distributed.enabled = true',
  );
  expect((await client.call(Cluster, 'status', {})).readers).toBeUndefined();
});

test('a cluster with enough voters and without autoscaling gives no advice', async () => {
  await restartWith({ 'distributed.replication_factor': 1 });
  const { missingVoters, readers } = await client.call(Cluster, 'status', {});
  expect([missingVoters, readers]).toEqual([0, undefined]);
});
