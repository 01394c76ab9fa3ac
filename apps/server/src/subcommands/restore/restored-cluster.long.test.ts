import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { positionOf } from '@env-cli/environments';
import { readLive } from '@env-cli/keyspace';

import type { Member } from '../../member/member.ts';
import type { MemberReply } from '../../member/membership/member-requests.ts';
import { readNeed, setProposal, testDeadline, TestMembers } from '../../member/testing/test-members.ts';
import { restoreMember } from './restore-member.ts';

let members: TestMembers;
/** Two backups of the same cluster, at revisions 1 and 2. */
let first: string;
let second: string;

beforeAll(async () => {
  members = await TestMembers.create(3);
  await members.startAll();
  const leader = await members.leader();
  first = join(members.directory, 'first.backup');
  second = join(members.directory, 'second.backup');
  await leader.propose(setProposal('a', 'V', '1'), testDeadline());
  await leader.backUp(first, { checked: true });
  const { appliedIndex } = await leader.propose(setProposal('a', 'V', '2'), testDeadline());
  const follower = await members.follower();
  await follower.read(readNeed('any', appliedIndex), () => undefined);
  await follower.backUp(second, { checked: true });
  await Promise.all([1, 2, 3].map((memberId) => members.stop(memberId)));
});
afterAll(() => members.close());

const dirOf = (memberId: number): string => join(members.directory, `restored-${memberId}`);

async function restore(memberId: number, from: string): Promise<void> {
  rmSync(dirOf(memberId), { recursive: true, force: true });
  const { members: list } = members.options(memberId).bootstrap!;
  await restoreMember({ from, dataDir: dirOf(memberId), memberId, members: list, mapBytes: 2 ** 28 });
}

const start = (memberId: number, signal?: AbortSignal): Promise<Member> =>
  members.start(memberId, { dataDir: dirOf(memberId), ...(signal === undefined ? {} : { signal }) });

const logged = (memberId: number, words: RegExp): Promise<string> =>
  until(() => members.logs.find((line) => line.startsWith(`${memberId} `) && words.test(line)));

/** Repeats a request until it gets the expected reply. The time limit of Jest applies. */
async function requestUntil<Kind extends MemberReply['kind']>(
  send: () => Promise<MemberReply>,
  kind: Kind,
): Promise<Extract<MemberReply, { readonly kind: Kind }>> {
  for (;;) {
    const reply = await send();
    if (reply.kind === kind) return reply as Extract<MemberReply, { readonly kind: Kind }>;
  }
}

function stateOf(member: Member) {
  return member.read(readNeed('strong'), (tables) => {
    const [row] = tables.range('environments', { limit: 1 });
    const value = readLive('default', 'a', row!.value)!.variable('V')!.value;
    const { revision, epoch } = positionOf(tables);
    return {
      revision,
      epoch,
      told: member.identity.epoch,
      value: value.kind === 'plain' ? String.fromCharCode(...value.bytes) : '',
    };
  });
}

describe('restored clusters', () => {
  test('restored members bootstrap only with members from the same backup and share a new epoch', async () => {
    await restore(1, first);
    await restore(2, first);
    await restore(3, second);
    const giveUp = new AbortController();
    const [one, two, other] = [start(1), start(2), start(3, giveUp.signal)];
    other.catch(() => undefined);
    await logged(1, /not bootstrapped yet: .*belongs to another cluster.*its backup is different/);
    giveUp.abort(new Error('the test has seen it'));
    await expect(other).rejects.toThrow('the test has seen it');

    await restore(3, first);
    const all = await Promise.all([one, two, start(3)]);
    const states = await Promise.all(all.map(stateOf));
    const { epoch } = states[0]!;
    expect(epoch).toBeGreaterThan(1_700_000_000_000 * 2 ** 11);
    for (const state of states) expect(state).toEqual({ revision: 1 + 2 ** 32, epoch, told: epoch, value: '1' });
  });

  test('restored members refuse members of the old cluster, and both clusters continue', async () => {
    await members.stop(3);
    await members.start(3, { bootstrap: null });
    await logged(
      1,
      /belongs to epoch 1 of cluster [0-9a-f]{32}, but this is epoch \d+\. One of the two clusters was restored from a backup/,
    );
    const [one, two] = members.running;
    const { result } = await one!.propose(setProposal('a', 'V', '5'), testDeadline());
    expect(result).toEqual({ kind: 'applied', revision: 2 + 2 ** 32 });
    expect(await stateOf(two!)).toMatchObject({ value: '5' });
    // The old member does not stop, because its cluster may be the wanted one.
    expect(members.running).toHaveLength(3);
    expect(members.running[2]!.view().leaderId).toBeNull();
    await members.stop(3);
    expect(await stateOf(await start(3))).toMatchObject({ value: '5' });
  });

  test('a second restore of the same backup has a higher epoch', async () => {
    const before = await stateOf(members.running[0]!);
    await Promise.all([1, 2, 3].map((memberId) => members.stop(memberId)));
    const alone = join(members.directory, 'alone');
    const list = [{ memberId: 1, address: members.options(1).bootstrap!.members[0]!.address }];
    await restoreMember({ from: second, dataDir: alone, memberId: 1, members: list, mapBytes: 2 ** 28 });
    const member = await members.start(1, { dataDir: alone });
    const after = await stateOf(member);
    expect(after).toMatchObject({ revision: 2 + 2 ** 32, value: '2' });
    expect(after.epoch).toBeGreaterThan(before.epoch);

    // The log starts with an entry that depends on the backup, so a joining member needs a snapshot.
    const [initialMember] = list;
    const at = { memberId: 2, address: members.options(2).bootstrap!.members[1]!.address };
    const joining = members.start(2, { dataDir: dirOf(5), bootstrap: null, join: { members: [initialMember!, at] } });
    const hello = await requestUntil(
      () => member.request({ kind: 'send-hello', ...at, withinMs: 1_000 }, testDeadline()),
      'hello-received',
    );
    const added = { ...at, diskId: hello.diskId };
    const frame = setProposal('a', 'V', '2');
    await member.propose({ ...frame, body: { kind: 'add-member', member: added } }, testDeadline());
    const changes = [{ kind: 'add' as const, member: 2 as never, as: 'joining' as const }];
    await requestUntil(() => member.request({ kind: 'change', changes }, testDeadline()), 'done');
    const joined = await joining;
    await until(() => joined.view().appliedIndex > 1);
    expect(await stateOf(joined)).toEqual({ ...after, told: after.epoch });
  });
});
