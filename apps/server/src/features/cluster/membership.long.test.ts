import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { Cluster, Consistency, Environments, MemberRole } from '@env-cli/wire';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { setOperation } from '../../testing/operations.ts';
import { Program } from '../../testing/program.ts';
import { type CallFailed, TestClient } from '../../testing/test-server.ts';

/** Members 1 to 3 are the initial members. Members 4 and 5 join, and member 6 replaces another one. */
const numbers = [1, 2, 3, 4, 5, 6];
const initialMembers = numbers.slice(0, 3);

const folder = useFolder();
let apis: string[];
let peers: string[];
let clients: TestClient[];
const programs = new Map<number, Program>();

const api = (memberId: number): TestClient => clients[memberId - 1]!;
const peerOf = (memberId: number): string => peers[memberId - 1]!;

function start(memberId: number, ...flags: string[]): Program {
  const program = new Program([
    `--member-id=${memberId}`,
    `--data-dir=${join(folder, `member-${memberId}`)}`,
    `--listen=${apis[memberId - 1]}`,
    `--peer-listen=${peerOf(memberId)}`,
    '--metrics-port=0',
    '--plain-secrets',
    '--insecure',
    '--log-level=info',
    ...flags,
  ]);
  programs.set(memberId, program);
  return program;
}

/** Starts a member with `--join` and waits until it asks to be added. */
async function startJoining(memberId: number): Promise<Program> {
  const program = start(memberId, '--join', `--members=1=${peerOf(1)},2=${peerOf(2)},${memberId}=${peerOf(memberId)}`);
  await program.waitForOutput(`Add it: env-cli member add ${memberId} ${peerOf(memberId)}`);
  return program;
}

async function membersAt(memberId: number) {
  return (await api(memberId).call(Cluster, 'members', {})).members;
}

/** Waits until a member logs these voters and learners. */
async function waitForRoles(memberId: number, voters: readonly number[], learners: readonly number[] = []): Promise<void> {
  const learn = learners.length === 0 ? 'none' : learners.join(', ');
  await programs.get(memberId)!.waitForOutput(`voters: ${voters.join(', ')}; learners: ${learn}`);
  const roles = (await membersAt(memberId)).map((member) => [Number(member.memberId), member.role === MemberRole.LEARNER]);
  expect(roles).toEqual([...voters, ...learners].map((id) => [id, learners.includes(id)]));
}

const reasonOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'answered',
    (error: CallFailed) => error.reason,
  );
const termAt = async (memberId: number): Promise<bigint> => (await api(memberId).call(Cluster, 'status', {})).term;
const leaderAt = async (memberId: number): Promise<number> => Number((await api(memberId).call(Cluster, 'status', {})).leaderId);
const add = (memberId: number, learner = false) =>
  api(1).call(Cluster, 'addMember', { memberId: BigInt(memberId), peerAddress: peerOf(memberId), learner });
const remove = (at: number, memberId: number, force = '') =>
  api(at).call(Cluster, 'removeMember', { memberId: BigInt(memberId), force }, { deadlineMs: 20_000 });

const change = (at: number, coming: readonly number[], going: readonly number[]) =>
  api(at).call(Cluster, 'changeMembers', {
    add: coming.map((memberId) => ({ memberId: BigInt(memberId), peerAddress: peerOf(memberId) })),
    remove: going.map(BigInt),
  });

async function valueAt(memberId: number, token: string): Promise<string | undefined> {
  const options = { consistency: Consistency.READ_YOUR_WRITES, token };
  return (await api(memberId).call(Environments, 'get', { name: 'a', options })).environment?.variables[0]?.value;
}

async function written(memberId: number, value: string): Promise<string> {
  return (await api(memberId).call(Environments, 'write', { operations: [setOperation('a', { V: value })] })).header!.token;
}

beforeAll(async () => {
  const ports = await freePorts(2 * numbers.length);
  apis = numbers.map((_, at) => `127.0.0.1:${ports[at]}`);
  peers = numbers.map((_, at) => `127.0.0.1:${ports[numbers.length + at]}`);
  clients = apis.map((address) => new TestClient(address));
  const list = `--members=${initialMembers.map((memberId) => `${memberId}=${peerOf(memberId)}`).join(',')}`;
  await Promise.all(initialMembers.map((memberId) => start(memberId, '--bootstrap', list).ready()));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await Promise.all([...programs.values()].map((program) => program.stop('SIGKILL')));
});

describe('membership changes', () => {
  test('a member that is not waiting or has a used number is not added', async () => {
    expect(await reasonOf(add(4))).toBe('MEMBER_UNREACHED');
    expect(await reasonOf(api(1).call(Cluster, 'addMember', { memberId: 3n, peerAddress: peerOf(4) }))).toBe(
      'MEMBER_NUMBER_USED',
    );
    expect(await reasonOf(api(1).call(Cluster, 'addMember', { memberId: 4n, peerAddress: 'nowhere' }))).toBe('INVALID_FIELD');
    expect(await reasonOf(remove(1, 9))).toBe('MEMBER_NOT_FOUND');
    expect(await reasonOf(api(2).call(Cluster, 'promoteMember', { memberId: 1n }))).toBe('MEMBER_ROLE');
    expect(await membersAt(1)).toHaveLength(3);
  });

  test('a change of several members changes nothing if one of them is invalid', async () => {
    const waiting = await startJoining(4);
    expect(await reasonOf(change(2, [4, 5], []))).toBe('MEMBER_UNREACHED');
    expect(await reasonOf(change(2, [4], [4]))).toBe('INVALID_FIELD');
    expect(await reasonOf(change(2, [4, 4], []))).toBe('INVALID_FIELD');
    expect(await reasonOf(change(2, [], []))).toBe('INVALID_FIELD');
    const [next, far] = [4n, 4_000n].map((memberId) => ({ memberId, peerAddress: `127.0.0.1:${memberId}` }));
    expect(await reasonOf(api(2).call(Cluster, 'changeMembers', { add: [far!, { ...next!, peerAddress: peerOf(4) }] }))).toBe(
      'INVALID_FIELD',
    );
    expect(await reasonOf(change(2, [4], [1, 9]))).toBe('MEMBER_NOT_FOUND');
    expect(await reasonOf(change(2, [4], [1, 2, 3]))).toBe('MEMBER_ROLE');
    expect(await membersAt(1)).toHaveLength(3);
    // The refused changes did not use its id.
    expect(waiting.child.exitCode).toBeNull();
  });

  test('a new member receives the state and becomes a voter when it has caught up', async () => {
    const token = await written(1, 'before');
    const program = programs.get(4)!;
    await add(4);
    // A retry after a lost response.
    await add(4);
    await program.ready();
    expect(await valueAt(4, token)).toBe('before');
    await waitForRoles(1, [1, 2, 3, 4]);
  });

  test('a learner does not vote until it is promoted, and it finds its cluster again after a restart', async () => {
    // Member 3 is offline during this change. It must not be the leader, because the others would have to detect that first.
    // Member 5 knows only members 1 and 2 from its configuration, and the three initial members. It learns of a new leader from
    // the leader itself.
    await api(1).call(Cluster, 'transferLeader', { memberId: 4n });
    await programs.get(3)!.stop('SIGKILL');
    const program = await startJoining(5);
    await add(5, true);
    await program.ready();
    await waitForRoles(2, [1, 2, 3, 4], [5]);
    expect(await reasonOf(api(1).call(Cluster, 'transferLeader', { memberId: 5n }))).toBe('MEMBER_ROLE');
    expect(await program.stop()).toBe(0);
    await start(5).ready();
    await api(1).call(Cluster, 'promoteMember', { memberId: 5n });
    await waitForRoles(5, [1, 2, 3, 4, 5]);
  });

  test('a member becomes the leader when leadership is transferred to it', async () => {
    const { leaderId } = await api(2).call(Cluster, 'transferLeader', { memberId: 5n });
    expect(leaderId).toBe(5n);
    expect(await leaderAt(5)).toBe(5);
    await written(2, 'under another leader');
  });

  test('a member that was offline catches up from a leader that was added in the meantime', async () => {
    const token = await written(2, 'while it was away');
    expect(await leaderAt(5)).toBe(5);
    await start(3).ready();
    expect(await valueAt(3, token)).toBe('while it was away');
    expect(await leaderAt(3)).toBe(5);
  });

  test('a leader that is stopped transfers leadership first', async () => {
    const leader = await leaderAt(1);
    const program = programs.get(leader)!;
    const other = leader === 1 ? 2 : 1;
    const before = await termAt(other);
    expect(await program.stop()).toBe(0);
    expect(program.output).toContain('leadership was transferred');
    // There is only one election: no member had to detect the loss of the leader.
    expect(await termAt(other)).toBe(before + 1n);
    expect(await leaderAt(other)).not.toBe(leader);
    await start(leader).ready();
  });

  test('a removed leader transfers leadership, stops with the reason, and cannot return', async () => {
    const before = await leaderAt(1);
    await remove(before === 1 ? 2 : 1, before);
    expect(await programs.get(before)!.exited).toBe(4);
    expect(programs.get(before)!.output).toContain(`member ${before} was removed from the cluster`);
    const again = start(before);
    const code = await again.exited;
    expect({ code, said: again.output }).toEqual({
      code: 4,
      said: expect.stringMatching(/was removed from the cluster.*the id 6/s),
    });
    const other = before === 1 ? 2 : 1;
    expect(await membersAt(other)).toHaveLength(4);
    const token = await written(other, 'after');
    for (const { memberId } of await membersAt(other)) expect(await valueAt(Number(memberId), token)).toBe('after');
  });

  test('a replacement with the address of the lost member becomes a voter when the lost member is removed', async () => {
    const at = await runningMember();
    const others = (await membersAt(at)).map(({ memberId }) => Number(memberId)).filter((memberId) => memberId !== at);
    // Do not stop the leader, because the others would have to detect that first.
    const leader = await leaderAt(at);
    const lost = others.find((memberId) => memberId !== 5 && memberId !== leader)!;
    const replace = (memberId: number, newMemberId: number) =>
      api(at).call(Cluster, 'replaceMember', {
        memberId: BigInt(memberId),
        newMemberId: BigInt(newMemberId),
        peerAddress: peerOf(lost),
      });
    expect(await reasonOf(replace(9, 6))).toBe('MEMBER_NOT_FOUND');
    expect(await reasonOf(replace(lost, 5))).toBe('MEMBER_NUMBER_USED');
    await programs.get(lost)!.stop('SIGKILL');
    expect(await reasonOf(replace(lost, 6))).toBe('MEMBER_UNREACHED');
    const known = `--members=${others.map((memberId) => `${memberId}=${peerOf(memberId)}`).join(',')},6=${peerOf(lost)}`;
    peers[5] = peerOf(lost);
    const program = start(6, '--join', known);
    await program.waitForOutput('Add it: env-cli member add 6');
    await replace(lost, 6);
    // A retry after a lost response.
    const { members } = await replace(lost, 6);
    expect(members.find(({ memberId }) => memberId === 6n)).toMatchObject({ role: MemberRole.LEARNER, replaces: BigInt(lost) });
    expect(await reasonOf(replace(lost, 7))).toBe('MEMBER_ROLE');
    await program.ready();
    const left = [at, ...others.filter((memberId) => memberId !== lost), 6].toSorted((a, b) => a - b);
    const all = `voters: ${left.join(', ')}; learners: none; not in the configuration: none`;
    await program.waitForOutput(all);
    await programs.get(at)!.waitForOutput(all);
    // Repeating the completed replacement succeeds.
    await replace(lost, 6);
    const token = await written(at, 'replaced');
    expect(await valueAt(6, token)).toBe('replaced');
  });

  test('a removal that would lose the quorum is refused unless it is forced', async () => {
    const [first, second, third, fourth] = (await membersAt(await runningMember())).map(({ memberId }) => Number(memberId));
    const at = first!;
    await remove(at, fourth!);
    // Only members that are connected to the leader count.
    await api(at).call(Cluster, 'transferLeader', { memberId: BigInt(at) });
    const before = programs.get(at)!.output.length;
    await programs.get(third!)!.stop('SIGKILL');
    await programs.get(at)!.waitForOutput(`; not connected: ${third}`, before);
    expect(await reasonOf(remove(at, second!))).toBe('QUORUM_NEEDED');
    expect(await reasonOf(remove(at, second!, 'yes'))).toBe('QUORUM_NEEDED');
    // Removing another member together with the disconnected one leaves too few connected voters.
    expect(await reasonOf(change(at, [], [first!, second!]))).toBe('QUORUM_NEEDED');
    // Removing only the disconnected member is safe.
    await remove(at, third!);
    await written(at, 'two');
    expect((await membersAt(at)).map(({ memberId }) => Number(memberId))).toEqual([first, second]);
  });

  test('a removed member is not needed after a crash of the remaining one', async () => {
    const [first, second] = (await membersAt(await runningMember())).map(({ memberId }) => Number(memberId));
    await remove(first!, second!);
    await Promise.all([first!, second!].map((memberId) => programs.get(memberId)!.stop('SIGKILL')));
    await start(first!).ready();
    const token = await written(first!, 'one');
    expect(await valueAt(first!, token)).toBe('one');
    expect((await membersAt(first!)).map(({ memberId }) => Number(memberId))).toEqual([first]);
  });
});

/** Returns a member that was not removed. */
async function runningMember(): Promise<number> {
  for (const [memberId, program] of programs) if (program.child.exitCode === null) return memberId;
  throw new Error('no member is running');
}
