import { MemberRole } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunOptions, type RunResult } from '../../testing/run-program.ts';

let member: FakeMember;

beforeAll(async () => {
  member = await FakeMember.start({});
});
afterAll(() => member.stop());

function addRecoveryKey(response: object, options: RunOptions = {}): Promise<RunResult> {
  member.handlers['Cluster.AddKeyHolder'] = () => response;
  return run(['cluster', 'keys', 'add', 'recovery:x', '-e', member.address], options);
}

test('cluster keys add prints a recovery key that the cluster has accepted', async () => {
  expect(await addRecoveryKey({})).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/in a safe\.\n\S{44}\n$/) });
});

test('cluster keys add prints no recovery key if the cluster refuses it', async () => {
  const { exitCode, stdout } = await addRecoveryKey(new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'no right'));
  expect(exitCode).not.toBe(0);
  expect(stdout).toBe('');
});

test('cluster keys add prints a recovery key with a warning if the cluster may have accepted it', async () => {
  const { exitCode, stdout, stderr } = await addRecoveryKey(new FakeRefusal('UNAVAILABLE', 'OUTCOME_UNKNOWN', 'no leader'));
  expect([exitCode, stdout.includes('recovery:x')]).toEqual([5, true]);
  expect(stderr).toContain("valid only if 'env-cli cluster keys' lists recovery:x");
});

test('cluster keys add says how to remove a recovery key that it could not print', async () => {
  const { exitCode, stderr } = await addRecoveryKey({}, { onOutput: failToWrite });
  expect(exitCode).toBe(1);
  expect(stderr).toContain("is lost. Run 'env-cli cluster keys remove recovery:x'");
});

test('cluster keys says that a retired key is only for the past', async () => {
  member.handlers['Cluster.Keys'] = () => ({ dataKeys: [{ id: 1n }, { id: 2n }], sealingDataKeyId: 2n, resealedDataKeyId: 2n });
  expect((await run(['cluster', 'keys', '-e', member.address])).stdout).toContain('for the past only\n');
});

function failToWrite(): never {
  throw new Error('ENOSPC');
}

test('through a forwarded port, cluster status calls only those members unreached that the cluster does not reach', async () => {
  member.handlers['Cluster.Members'] = () => ({
    members: [
      { memberId: 1n, apiAddress: '127.0.0.1:1', role: MemberRole.FOLLOWER, connected: true },
      { memberId: 2n, apiAddress: '127.0.0.1:1', role: MemberRole.LEADER, connected: true },
      { memberId: 3n, apiAddress: '127.0.0.1:1', role: MemberRole.FOLLOWER, connected: false },
    ],
  });
  member.handlers['Cluster.Status'] = () => ({ memberId: 1n, role: MemberRole.FOLLOWER, leaderId: 2n, quotaBytes: 1n });
  const { exitCode, stdout, stderr } = await run(['cluster', 'status', '-e', member.address]);
  const roles = stdout
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/)[2]);
  expect([exitCode, roles]).toEqual([0, ['follower', 'leader', 'unreached']]);
  expect(stderr).toContain('Member 2 is connected to the cluster');
});

const fixed = { nodeVersion: '24.2.0', opensslVersion: '3.5.2' };

test.each([
  [[fixed, fixed], ['Members 1, 2: Node.js 24.2.0, OpenSSL 3.5.2.']],
  [
    [fixed, { ...fixed, nodeVersion: '24.1.0' }],
    ['Member 1: Node.js 24.2.0, OpenSSL 3.5.2.', 'Member 2: Node.js 24.1.0, OpenSSL 3.5.2.'],
  ],
])('cluster status groups the members %j by their Node.js, also through a forwarded port', async (runtimes, lines) => {
  const members = runtimes.map((runtime, at) => ({
    member: { memberId: BigInt(at + 1), apiAddress: '', connected: true },
    status: { memberId: BigInt(at + 1), leaderId: 1n, quotaBytes: 1n, ...runtime },
  }));
  member.handlers['Cluster.Members'] = () => ({ members: members.map((each) => each.member) });
  member.handlers['Cluster.Status'] = () => ({ ...members[0]!.status, members });
  const { exitCode, stderr } = await run(['cluster', 'status', '-e', member.address]);
  expect([exitCode, stderr.match(/.*Node\.js.*/g)]).toEqual([0, lines]);
});

test('cluster rotate-data-key says what earlier keys still decrypt, and that sealed values need a new backup', async () => {
  member.handlers['Cluster.RotateDataKey'] = () => ({ dataKeyId: 2 });
  const { stderr } = await run(['cluster', 'rotate-data-key', '-e', member.address]);
  expect(stderr).toMatch(/^Data key 2 .*still decrypt older backups, the history.*If you seal values/s);
});

test.each([
  [99n, false],
  [100n, true],
])('with a state of %s bytes, a new quota of 100 bytes warns that writes are refused: %s', async (stateBytes, warns) => {
  member.handlers['Cluster.SetQuota'] = () => ({ stateBytes, quotaBytes: 100n });
  const { exitCode, stderr } = await run(['cluster', 'quota', '100', '-e', member.address]);
  expect([exitCode, /refuses writes.*compact --older-than AGE/.test(stderr)]).toEqual([0, warns]);
});
