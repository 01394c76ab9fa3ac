import { describe, expect, test } from '@jest/globals';
import type { MemberId, MembershipChange } from '@env-cli/raft';

import { VirtualCluster, type VirtualMember } from './testing/virtual-cluster.ts';
import type { ChangeResult, TransferResult } from './pending-changes.ts';

const id = (value: number) => value as MemberId;

function change(member: VirtualMember, ...changes: readonly MembershipChange[]): ChangeResult[] {
  const results: ChangeResult[] = [];
  member.replica.changeMembership(changes, (result) => results.push(result));
  return results;
}

function transfer(member: VirtualMember, to: MemberId | null = null): TransferResult[] {
  const results: TransferResult[] = [];
  member.replica.transferLeadership(to, (result) => results.push(result));
  return results;
}

const otherThan = (cluster: VirtualCluster, member: VirtualMember): VirtualMember =>
  cluster.members.find((other) => other !== member && cluster.voters.includes(other.id))!;

describe('membership changes', () => {
  test('an added member receives the log, and becomes a voter when it has caught up', async () => {
    const cluster = new VirtualCluster({ size: 4, spares: 1 });
    const leader = await cluster.elect();
    leader.replica.propose(leader.batch(5));
    const results = change(leader, { kind: 'add', member: id(4), as: 'joining' });
    await cluster.settle();
    expect(results).toEqual([{ kind: 'done' }]);
    expect(leader.events.view?.learners).toEqual([]);
    await cluster.pass(1);
    expect(leader.events.view?.learners).toEqual([4]);
    await cluster.pass(40);
    expect(leader.events.view).toMatchObject({ voters: [1, 2, 3, 4], learners: [] });
    expect(cluster.member(4).revision).toBe(5);
  });

  test('a removal is complete when it is confirmed, so that the removed members can be switched off', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const results: [kind: string, logged: number][] = [];
    const changes = cluster.members.flatMap(({ id: member }): MembershipChange[] =>
      member === leader.id ? [] : [{ kind: 'remove', member }],
    );
    leader.replica.changeMembership(changes, ({ kind }) => results.push([kind, leader.log.contents.configurations.length]));
    await cluster.settle();
    // The joint configuration, the final one, and its confirmation.
    expect(results).toEqual([['done', 3]]);
  });

  test('a change with a joint configuration is complete when that configuration is left', async () => {
    const cluster = new VirtualCluster({ size: 5, spares: 2 });
    const leader = await cluster.elect();
    const other = otherThan(cluster, leader);
    // The new members cannot vote for the change yet.
    for (const spare of [4, 5]) cluster.cut(cluster.member(spare));
    const removal: MembershipChange = { kind: 'remove', member: other.id };
    const add = [4, 5].map((member) => ({ kind: 'add', member: id(member), as: 'voter' }) as const);
    const results = change(leader, removal, ...add);
    await cluster.pass(3);
    expect([results, leader.events.view?.voters]).toEqual([[], [1, 2, 3, 4, 5]]);
    cluster.heal();
    await cluster.pass(3);
    expect(results).toEqual([{ kind: 'done' }]);
    expect(leader.events.view?.voters).toEqual([1, 2, 3, 4, 5].filter((member) => member !== other.id));
  });

  test('a refused membership change returns the reason', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const refusals = [change(leader, { kind: 'remove', member: id(9) }), change(otherThan(cluster, leader))];
    await cluster.settle();
    expect(refusals).toEqual([
      [{ kind: 'refused', refusal: { code: 'unknown-member', member: 9 } }],
      [{ kind: 'refused', refusal: { code: 'not-leader', leader: leader.id } }],
    ]);
  });

  test('a membership change has an unknown result if leadership ends before the commit, or if the member stops', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    cluster.cut(leader);
    const results = change(leader, { kind: 'remove', member: otherThan(cluster, leader).id });
    await cluster.pass(45);
    expect(results).toEqual([{ kind: 'unknown' }]);
    const next = cluster.leader;
    cluster.cut(next);
    const waiting = change(next, { kind: 'demote', member: leader.id });
    await cluster.settle();
    next.replica.stop();
    expect([waiting, change(next)]).toEqual([[{ kind: 'unknown' }], [{ kind: 'unknown' }]]);
  });

  test('after the removal of the leader another member leads within an election timeout, and accepts writes', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const other = otherThan(cluster, leader);
    const results = change(leader, { kind: 'remove', member: leader.id });
    await cluster.pass(2);
    expect(results).toEqual([{ kind: 'done' }]);
    expect(cluster.leader).not.toBe(leader);
    other.replica.propose(other.batch(3));
    await cluster.pass(1);
    expect(other.events.results.size).toBe(3);
  });
});

describe('leadership transfers', () => {
  test('a leader forwards pending commands to the next leader after a leadership transfer (bug 11)', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const other = otherThan(cluster, leader);
    const results = transfer(leader, other.id);
    leader.replica.propose(leader.batch(2));
    await cluster.settle();
    expect(results).toEqual([{ kind: 'ended', outcome: 'leadership-ended' }]);
    expect(cluster.leader).toBe(other);
    await cluster.pass(2);
    expect([...leader.events.results.keys()]).toEqual([1, 2]);
    expect(leader.events.refused.size).toBe(0);
  });

  test('after a failed leadership transfer the leader proposes the waiting commands', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const other = otherThan(cluster, leader);
    cluster.cut(other);
    const results = transfer(leader, other.id);
    await cluster.settle();
    leader.replica.propose(leader.batch(2));
    await cluster.pass(9);
    expect([results, leader.events.results.size]).toEqual([[], 0]);
    await cluster.pass(2);
    expect(results).toEqual([{ kind: 'ended', outcome: 'timed-out' }]);
    expect(leader.events.results.size).toBe(2);
  });

  test('a refused leadership transfer returns the reason, and one interrupted by a stop has an unknown result', async () => {
    const cluster = new VirtualCluster();
    const leader = await cluster.elect();
    const refused = transfer(leader, leader.id);
    await cluster.settle();
    expect(refused).toEqual([{ kind: 'refused', refusal: { code: 'already-leader' } }]);
    cluster.cut(leader);
    const waiting = transfer(leader);
    await cluster.settle();
    leader.replica.stop();
    expect([waiting, transfer(leader)]).toEqual([[{ kind: 'unknown' }], [{ kind: 'unknown' }]]);
  });
});

test('the safety check of a membership change uses the configuration directly before the change', async () => {
  const cluster = new VirtualCluster();
  const leader = await cluster.elect();
  const results: ChangeResult[] = [];
  const seen: number[][] = [];
  const demote = (member: MemberId): void =>
    leader.replica.changeMembership(
      [{ kind: 'demote', member }],
      (result) => results.push(result),
      ({ configuration: { voters } }) => {
        seen.push([...voters]);
        return voters.length > 2;
      },
    );
  const [first, second] = cluster.followers.map((member) => member.id);
  for (const member of [first!, second!]) {
    demote(member);
    await cluster.pass(3);
  }
  const left = cluster.voters.filter((voter) => voter !== first);
  expect(results).toEqual([{ kind: 'done' }, { kind: 'unsafe' }]);
  expect(seen).toEqual([[1, 2, 3], left]);
  expect(leader.events.view!.voters).toEqual(left);
});
