import { expect, test } from '@jest/globals';

import type { Configuration } from './configuration.ts';
import { isJoint, membersOf } from './configuration.ts';
import type { MembershipChange } from './membership-change.ts';
import { Oracle } from './testing/oracle.ts';
import { randomOf } from './testing/random.ts';
import { TestCluster } from './testing/test-cluster.ts';
import type { TestMember } from './testing/test-member.ts';
import { configurationOf, memberId } from './testing/test-member.ts';

/** Several changes at once. Most of them are valid for the configuration. */
function randomChanges({ voters, learners }: Configuration, random: (bound: number) => number): MembershipChange[] {
  const anybody = () => memberId(1 + random(7));
  return Array.from({ length: 1 + random(3) }, (): MembershipChange => {
    const member = random(4) === 0 ? anybody() : ([...voters, ...learners][random(voters.length + learners.length)] ?? anybody());
    const roll = random(10);
    if (roll < 5) return { kind: 'add', member: anybody(), as: (['joining', 'learner', 'voter'] as const)[random(3)] ?? 'voter' };
    return { kind: roll < 7 ? 'promote' : roll < 8 ? 'demote' : 'remove', member };
  });
}

function soak(seed: number, steps: number, changing: boolean): Oracle {
  const random = randomOf(seed);
  const pick = <T>(list: readonly [T, ...T[]]): T => list[random(list.length)] ?? list[0];
  const chance = (oneIn: number) => random(oneIn) === 0;
  const ids = Array.from({ length: changing ? 7 : pick([3, 3, 3, 4, 5]) }, (_, at) => memberId(at + 1));
  const configuration = configurationOf(changing ? ids.slice(0, 1 + random(4)) : ids);
  const limits = {
    inflightMessagesMax: 1 + random(4),
    inflightBytesMax: 100 + random(500),
    appendBytesMax: 80 + random(300),
    cacheBytesMax: 100 + random(1000),
    applyingBytesMax: 80 + random(500),
    uncommittedBytesMax: 500 + random(1000),
    promotionTicks: 1 + random(20),
  };
  const cluster = new TestCluster(ids, () => ({ ...limits, random, configuration }));
  const oracle = new Oracle(cluster);
  const members = [...cluster.members.values()] as [TestMember, ...TestMember[]];
  const loss = pick([10, 30, 1000]);
  let text = 0;
  for (let at = 0; at < steps; at++) {
    const member = pick(members);
    const roll = random(100);
    if (changing && chance(12)) {
      const receiver = chance(8) ? member : (cluster.leader() ?? member);
      if (chance(3)) receiver.step({ kind: 'transfer', id: ++text, to: chance(3) ? null : pick(members).id });
      else
        receiver.step({ kind: 'change-membership', id: ++text, changes: randomChanges(receiver.status.configuration, random) });
    } else if (roll < 25) member.tick(1 + random(4));
    else if (roll < 70) {
      // Delivers most messages in order. Some are reordered, lost or duplicated.
      for (let count = random(6); count > 0 && cluster.wire.length > 0; count--) {
        const which = chance(4) ? random(cluster.wire.length) : 0;
        const packet = cluster.wire[which];
        if (packet !== undefined && packet.snapshot === undefined && chance(20)) cluster.wire.push(packet);
        if (packet !== undefined && chance(loss)) cluster.lose(packet);
        else cluster.deliverOne(which);
      }
    } else if (roll < 78) oracle.propose(chance(2) ? member : (cluster.leader() ?? member), `${++text}`.padEnd(random(60), '.'));
    else if (roll < 82) oracle.requestRead(member, ++text);
    else if (roll < 86) member.flush(1 + random(3));
    else if (roll < 88) {
      member.holdDisk = chance(2);
      if (!member.holdDisk) member.flush();
    } else if (roll < 90) {
      member.holdApply = chance(2);
      if (!member.holdApply) member.apply();
    } else if (roll < 92) {
      member.holdLoads = chance(2);
      if (!member.holdLoads) member.load();
    } else if (roll < 93) {
      member.restart(random(member.writes.length + 1), random(20));
    } else if (roll < 95) {
      const { appliedIndex, previousIndex } = member.status;
      if (appliedIndex > previousIndex && appliedIndex <= member.disk.previous.index + member.disk.entries.length)
        member.compact(appliedIndex);
    } else if (roll < 96) {
      const island = ids.filter(() => chance(2));
      cluster.cut((from, to) => island.includes(from) !== island.includes(to) || (chance(2) && chance(5)));
    } else if (roll < 98) cluster.heal();
    else if (roll < 99) member.step({ kind: 'unreachable', to: pick(members).id });
    else if (chance(5)) member.step({ kind: 'step-down' });
    cluster.collect();
  }
  healAndAgree(cluster, oracle);
  return oracle;
}

/** After the end of all faults, the members elect a leader and reach the same state. */
function healAndAgree(cluster: TestCluster, oracle: Oracle): void {
  cluster.heal();
  const members = [...cluster.members.values()];
  for (const member of members) {
    member.holdDisk = member.holdApply = member.holdLoads = false;
    member.load();
    member.flush();
    member.apply();
  }
  // The final members. Empty while a change is in progress.
  const currentMembers = () => {
    const { configuration, id } = (cluster.leader() ?? members[0]!).status;
    return isJoint(configuration) || configuration.learnersJoining.length > 0 || !configuration.voters.includes(id)
      ? []
      : members.filter((member) => membersOf(configuration).includes(member.id));
  };
  const agree = () =>
    currentMembers().length > 0 && currentMembers().every((member) => member.appliedCommands.at(-1) === 'the last');
  let proposedIn = -1;
  for (let ticks = 0; ticks < 400; ticks++) {
    cluster.deliver();
    const leader = cluster.leader();
    // A proposal can be lost with its leader, so each leader proposes again.
    if (leader !== undefined && leader.status.term !== proposedIn) {
      if (leader.propose('the last').some((effect) => effect.kind === 'proposed')) proposedIn = leader.status.term;
      cluster.deliver();
    }
    if (agree()) break;
    for (const member of members) member.tick();
  }
  const [first, ...others] = currentMembers();
  expect(first?.appliedCommands.at(-1)).toBe('the last');
  for (const member of others) expect(member.state.applied).toEqual(first?.state.applied);
  expect(first?.state.applied.length).toBe(oracle.committed.size);
}

/** Runs seeds and returns the kinds of events that were too rare. Without them, the test would prove nothing. */
function soakSeeds(seeds: number, steps: number, changing: boolean, kinds: readonly string[]): string[] {
  const seen = new Map<string, number>(kinds.map((kind) => [kind, 0]));
  for (let seed = 1; seed <= seeds; seed++) {
    try {
      const oracle = soak(seed, steps, changing);
      for (const [what, count] of [...Object.entries(oracle.seen), ['committed', oracle.committed.size] as const]) {
        if (seen.has(what)) seen.set(what, (seen.get(what) ?? 0) + count);
      }
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  return kinds.filter((kind) => seen.get(kind)! < seeds / 2);
}

const always = ['readReady', 'installSnapshot', 'load', 'leadership', 'proposalsLost', 'committed'];

test('members agree after lost, late and duplicate messages, partitions, slow disks, crashes and compaction', () => {
  expect(soakSeeds(60, 1200, false, [...always, 'overwritten'])).toEqual([]);
});

test('members agree after random membership changes and leadership transfers with the same faults', () => {
  expect(soakSeeds(60, 1200, true, [...always, 'change', 'transfer'])).toEqual([]);
});
