import { harmlessCauses } from './connections.ts';
import type { FaultContext } from './fault-context.ts';
import type { RunSettings } from './settings.ts';
import type { SimulatedMember } from './simulated-member.ts';
import { peerMessageKinds, unreliableNetwork } from './network.ts';
import { Random } from './random.ts';

interface Fault {
  /** The relative frequency. Faults that make a run lose a member are rare. */
  readonly weight: number;
  /** Causes the fault. Returns false if it has no possible target. */
  readonly happen: (context: FaultContext, random: Random) => boolean;
}

/** All faults with a time of their own. */
const faults = {
  'kill a member': { weight: 3, happen: ({ members }, random) => kill([random.pick(members)], 'kill a member') },
  'kill the leader': { weight: 3, happen: ({ leader }) => leader !== null && kill([leader], 'kill the leader') },
  'kill all members': { weight: 3, happen: ({ members }) => kill(members, 'kill all members') },
  'pause a member': {
    weight: 3,
    happen: (context, random) =>
      onOne(context.runningMembers, random, (one) => {
        one.pause();
        context.later(random.span(0.1, 10) * context.electionMs, one, () => one.resume());
      }),
  },
  'isolate a member': { weight: 3, happen: ({ members, partition }, random) => partition([random.pick(members)], members) },
  // The leader does not know that it is deposed, and clients still use it.
  'isolate the leader': {
    weight: 3,
    happen: ({ leader, members, partition }) => leader !== null && partition([leader], members),
  },
  'cut links in one direction': {
    weight: 3,
    happen: ({ members, network }, random) => {
      const from = random.pick(members);
      const to = members.filter((other) => other !== from && random.chance(0.5));
      for (const other of to) network.cut(from.id, other.id);
      return to.length > 0;
    },
  },
  'split the cluster': {
    weight: 3,
    happen: ({ members, partition }, random) => {
      const left = members.filter(() => random.chance(0.5));
      return partition(
        left,
        members.filter((member) => !left.includes(member)),
      );
    },
  },
  // Two members cannot reach each other, but all others can reach both.
  'cut a link': {
    weight: 2,
    happen: ({ members, partition }, random) => partition([random.pick(members)], [random.pick(members)]),
  },
  // Two halves are connected only by one member.
  'split the cluster except for a bridge': {
    weight: 2,
    happen: ({ members, partition }, random) => {
      const bridge = random.pick(members);
      const others = members.filter((member) => member !== bridge);
      const left = others.filter(() => random.chance(0.5));
      return partition(
        left,
        others.filter((member) => !left.includes(member)),
      );
    },
  },
  // Each member reaches only the members next to it.
  'connect only adjacent members': {
    weight: 1,
    happen: ({ members, partition }) => {
      const isolated = members.map((one, at) => {
        const others = members.filter((_, other) => Math.min(Math.abs(other - at), members.length - Math.abs(other - at)) > 1);
        return partition([one], others);
      });
      return isolated.includes(true);
    },
  },
  'restore the network': { weight: 4, happen: ({ network }) => network.heal() },
  // All messages to one member are late by up to four election timeouts, so replies arrive when they no longer matter. Sometimes
  // the member also cannot send, and its timers stop.
  'delay all messages to a member': {
    weight: 3,
    happen: (context, random) => {
      const { leader, members, network, electionMs } = context;
      const one = leader !== null && random.chance(0.7) ? leader : random.pick(members);
      const others = members.filter((other) => other !== one);
      network.heal();
      const byMs = random.span(0.3, 4) * electionMs;
      for (const other of others) network.slowDown(other.id, one.id, byMs);
      const holdsTicks = random.chance(0.6);
      if (random.chance(0.7)) {
        context.later(random.span(0, 1) * electionMs, one, () => {
          for (const other of others) network.cut(one.id, other.id);
          if (!holdsTicks) return;
          one.holdTicks();
          // Keep the member busy. An idle member would notice the pause by its clock.
          context.flood(one, 60, 0.1 * electionMs);
        });
      }
      context.later(random.span(2, 7) * electionMs, null, () => {
        for (const other of others) {
          network.slowDown(other.id, one.id, 0);
          network.reconnect(one.id, other.id);
        }
        one.releaseTicks();
      });
      return others.length > 0;
    },
  },
  // Messages use several streams. Some kinds are late and others are not, so terms overtake each other.
  'delay some kinds of messages': {
    weight: 3,
    happen: (context, random) => {
      const { network, electionMs } = context;
      const kinds = peerMessageKinds.filter(() => random.chance(0.25));
      for (const kind of kinds) network.delayKind(kind, random.span(0.2, 3) * electionMs);
      context.later(random.span(1, 8) * electionMs, null, () => {
        for (const kind of kinds) network.delayKind(kind, 0);
      });
      return kinds.length > 0;
    },
  },
  // Votes of an earlier campaign arrive in a later one, and the leader is isolated before all members follow it.
  'delay votes': {
    weight: 2,
    happen: (context, random) => {
      const { members, network, electionMs } = context;
      network.heal();
      network.delayKind('vote-reply', random.span(0.5, 2.5) * electionMs);
      const shake = (left: number): void => {
        const { leader } = context;
        if (left === 0) return network.delayKind('vote-reply', 0);
        if (leader !== null) context.partition([leader], members);
        context.later(random.span(0.5, 2) * electionMs, null, () => {
          if (leader !== null) for (const other of members) network.reconnect(leader.id, other.id);
          context.later(random.span(0.5, 3) * electionMs, null, () => shake(left - 1));
        });
      };
      shake(random.between(2, 6));
      return members.length > 2;
    },
  },
  // Isolates several leaders in a row, alone or with another member, sometimes with slow disks. Earlier leaders return with
  // uncommitted entries that no other member has.
  'isolate several leaders in a row': {
    weight: 3,
    happen: (context, random) => {
      const { members, electionMs, network } = context;
      if (members.length === 1) return false;
      let isolated: readonly SimulatedMember[] = [];
      const hop = (left: number): void => {
        for (const one of isolated) {
          one.diskSlowness = 1;
          for (const other of members) network.reconnect(one.id, other.id);
        }
        const { leader } = context;
        isolated = left === 0 || leader === null ? [] : [leader];
        if (left === 0) return;
        if (leader === null) return context.later(electionMs, null, () => hop(left - 1));
        if (members.length > 3 && random.chance(0.6)) isolated = [leader, random.pick(members)];
        for (const one of isolated) if (random.chance(0.4)) one.slowDisk(random.span(1, 8) * electionMs);
        context.partition(
          isolated,
          members.filter((member) => !isolated.includes(member)),
        );
        context.flood(leader, random.between(3, 30), random.span(0.005, 0.05) * electionMs);
        proceed(left - 1, 20);
      };
      // Continue as soon as another member is the leader, or after a while.
      const proceed = (left: number, pollsLeft: number): void => {
        const { leader } = context;
        if (pollsLeft > 0 && (leader === null || isolated.includes(leader)))
          context.later(0.2 * electionMs, null, () => proceed(left, pollsLeft - 1));
        else {
          // The isolated members do not know of the change and return with an outdated configuration.
          const changes = random.chance(0.4) && context.changeMembers(random);
          context.later((changes ? random.span(0.2, 1.5) : random.pick([0, 0.1, 1]) * random.fraction()) * electionMs, null, () =>
            hop(left),
          );
        }
      };
      network.heal();
      hop(random.between(2, 6));
      return true;
    },
  },
  // Separates outgoing voters from incoming ones during a joint configuration, when neither half may act alone.
  'separate old and new voters': {
    weight: 5,
    happen: (context, random) => {
      const { leader, members, network, electionMs } = context;
      const configuration = leader?.status?.configuration;
      if (leader === null || configuration === undefined || context.damagedMembers.length > 0 || members.length < 3) return false;
      const { voters, learners } = configuration;
      const going = voters.filter(() => random.chance(0.4));
      const coming = learners.filter(() => random.chance(0.7));
      if (going.length + coming.length < 2 || going.length === voters.length) return false;
      context.changeMembership(leader, [
        ...going.map((member) => ({ kind: 'demote', member }) as const),
        ...coming.map((member) => ({ kind: 'promote', member }) as const),
      ]);
      context.later(random.span(0, 0.5) * electionMs, null, () => {
        if (random.chance(0.5)) context.leader?.crash('crash during a change');
        const stays = members.filter(({ id }) => voters.includes(id) && !going.includes(id));
        const withOld = stays.filter(() => random.chance(0.5));
        const old = members.filter((member) => going.includes(member.id) || withOld.includes(member));
        context.partition(
          old,
          members.filter((member) => !old.includes(member)),
        );
        // Committed entries take effect late if a member must read them from a slow disk.
        const late = old.length > 0 && random.chance(0.5) ? random.pick(old) : null;
        late?.slowDisk(random.span(0.2, 2) * electionMs);
        late?.crash('crash before a committed change was applied');
        context.later(random.span(2, 6) * electionMs, null, () => {
          if (late !== null) late.diskSlowness = 1;
          network.heal();
        });
      });
      return true;
    },
  },
  'make the network unreliable': {
    weight: 2,
    happen: (context, random) => {
      const { network, electionMs } = context;
      const before = network.conditions;
      network.conditions = unreliableNetwork(random, electionMs);
      context.later(random.span(1, 10) * electionMs, null, () => (network.conditions = before));
      return true;
    },
  },
  'set a wall clock': {
    weight: 2,
    happen: ({ members }, random) => random.pick(members).stepClock(random.pick([-86_400_000, -5000, 5000, 365 * 86_400_000])),
  },
  // The clock runs at half to double speed, until this fault occurs again.
  'change the speed of a clock': {
    weight: 2,
    happen: ({ runningMembers }, random) =>
      onOne(runningMembers, random, (one) => one.driftClock(random.pick([0.5, 0.9, 1, 1.1, 2]))),
  },
  'stop a clock': {
    weight: 2,
    happen: (context, random) =>
      onOne(context.runningMembers, random, (one) => {
        one.freezeClock();
        context.later(random.span(0.1, 10) * context.electionMs, one, () => one.thawClock(random.chance(0.5)));
      }),
  },
  // Timers stop and then all fire at once.
  'hold and release ticks': {
    weight: 2,
    happen: (context, random) =>
      onOne(context.runningMembers, random, (one) => {
        one.holdTicks();
        context.later(random.span(0.1, 3) * context.electionMs, one, () => one.releaseTicks());
      }),
  },
  'slow down a disk': {
    weight: 2,
    happen: ({ members }, random) => onOne(members, random, (one) => (one.diskSlowness = random.pick([1, 10, 100]))),
  },
  'fail a sync of the log': {
    weight: 2,
    happen: ({ runningMembers }, random) => onOne(runningMembers, random, (one) => one.failNextSync()),
  },
  'fail a checkpoint': {
    weight: 2,
    happen: ({ runningMembers }, random) => onOne(runningMembers, random, (one) => one.failNextCheckpoint()),
  },
  'copy the disks of a member': {
    weight: 4,
    happen: ({ members, copies }, random) => {
      const one = random.pick(members);
      if (one.onOlderDisk || one.isLost) return false;
      copies.set(one, one.copyDisks());
      return true;
    },
  },
  /**
   * Restarts a member with an older copy of its disks.
   *
   * This fault needs two conditions. All other members must have a durable record of the newer disk, so that they reject the
   * older one; otherwise Raft cannot guarantee safety. The member must also be unable to become the leader alone.
   */
  'restore an older copy of the disks': {
    weight: 6,
    happen: ({ members, copies }, random) => {
      if (members.length === 1) return false;
      const candidates = [...copies].filter(
        ([member, copy]) =>
          !member.onOlderDisk &&
          !member.isLost &&
          !member.canLeadAlone(copy) &&
          members.some((other) => other !== member && !other.isLost) &&
          members.every((other) => other === member || other.isLost || other.certainlyRefuses(member.id, copy)),
      );
      if (candidates.length === 0) return false;
      const [member, copy] = random.pick(candidates);
      copies.delete(member);
      member.crash('restore an older copy of the disks');
      member.useOlderDisks(copy);
      member.start();
      return true;
    },
  },
  'change the members': { weight: 4, happen: ({ changeMembers }, random) => changeMembers(random) },
  // A new machine may have a slow disk.
  'add a new member': {
    weight: 2,
    happen: ({ newcomers }, random) => newcomers.bring({ diskSlowness: random.pick([1, 1, 10, 100]) }),
  },
  'replace a lost member': {
    weight: 4,
    happen: ({ newcomers }, random) =>
      newcomers.open.length > 0 &&
      newcomers.bring({
        instead: random.pick(newcomers.open),
        ...random.pick([{ atOnce: true }, { paired: true }, { paired: true }, {}]),
      }),
  },
  'transfer leadership': {
    weight: 3,
    // Sometimes the request goes to a follower, or a second request follows during the transfer. Members must refuse these
    // requests.
    happen: (context, random) => {
      const { leader, runningMembers, members } = context;
      if (leader !== null && random.chance(0.3) && retire(context, leader)) return true;
      const receiver = runningMembers.length > 0 && random.chance(0.2) ? random.pick(runningMembers) : leader;
      if (receiver === null) return false;
      receiver.transferLeadership(random.chance(0.3) ? null : random.pick(members).id);
      if (random.chance(0.2)) receiver.transferLeadership(null);
      if (random.chance(0.2)) context.changeMembers(random);
      return true;
    },
  },
  'flip a bit of a log': {
    weight: 1,
    happen: ({ expendableMembers }, random) => expendableMembers.length > 0 && random.pick(expendableMembers).corruptLog(random),
  },
  'misdirect a log write': {
    weight: 1,
    happen: ({ expendableMembers }, random) =>
      expendableMembers.length > 0 && random.pick(expendableMembers).misdirectNextWrite(),
  },
  'flip a bit of a state': {
    weight: 1,
    happen: ({ expendableMembers }, random) =>
      expendableMembers.length > 0 && random.pick(expendableMembers).corruptState(random),
  },
  'lose a disk': {
    weight: 1,
    happen: ({ expendableMembers }, random) => expendableMembers.length > 0 && random.pick(expendableMembers).loseDisk(random),
  },
  /**
   * Removes some voters, possibly a majority, and switches them off as soon as the change is reported as done. The remaining
   * members must continue without them, even after a simultaneous power loss.
   */
  'switch off removed members': {
    weight: 1,
    happen: (context, random) => {
      const { leader, members } = context;
      const voters = leader?.status?.configuration.voters ?? [];
      const all = members.filter(({ id }) => voters.includes(id));
      const going = all.filter(() => random.chance(0.6));
      if (leader === null || going.length === 0 || going.length === all.length || context.damagedMembers.length > 0) return false;
      const losePower = random.chance(0.6);
      context.changeMembership(
        leader,
        going.map(({ id }) => ({ kind: 'remove', member: id })),
        () =>
          context.later(0, leader, () => {
            // The test requires that no remaining member has failed for another reason.
            if (context.damagedMembers.length > 0 || members.some((member) => member.onOlderDisk)) return;
            for (const member of going) member.switchOff();
            if (losePower) kill(members, 'power loss of the remaining members');
          }),
      );
      return true;
    },
  },
  'close connections of the leader': {
    weight: 4,
    happen: ({ leader, members, connections }, random) => {
      const peers = random.chance(0.5) ? members : [random.pick(members)];
      const cause = random.chance(0.5) ? 'rejecting firewall' : random.pick(harmlessCauses);
      return leader !== null && connections.break(leader, peers, cause, random);
    },
  },
} as const satisfies Record<string, Fault>;

export type FaultKind = keyof typeof faults;

/** All kinds of faults. Each kind is counted. */
export const faultKinds = Object.keys(faults) as FaultKind[];

interface PlannedFault {
  /** From 1, in chronological order. */
  readonly number: number;
  readonly atMs: number;
  readonly kind: FaultKind;
}

/**
 * Draws the faults of a run: one about every `faultEveryMs`, for `faultsMs`. Each run prefers some kinds and omits others,
 * because some bugs need many faults of one kind.
 */
export function planFaults(random: Random, settings: RunSettings): PlannedFault[] {
  const { faultEveryMs: everyMs, faultsMs: untilMs, closesConnections } = settings;
  const planned: PlannedFault[] = [];
  const lots: FaultKind[] = faultKinds.flatMap((kind) => {
    if (kind === 'close connections of the leader' && !closesConnections) return [];
    const often = random.pick([0, 1, 1, 4]);
    return Array.from({ length: faults[kind].weight * often }, () => kind);
  });
  if (lots.length === 0) return planned;
  for (let atMs = random.span(0, 2 * everyMs); atMs < untilMs; atMs += random.span(0, 2 * everyMs))
    planned.push({ number: planned.length + 1, atMs, kind: random.pick(lots) });
  return planned;
}

/** Causes the planned faults. */
export class Faults {
  readonly counts = new Map<FaultKind, number>();
  readonly #context: FaultContext;
  readonly #seed: number;
  readonly #trace: (text: string) => void;

  constructor(seed: number, context: FaultContext, trace: (text: string) => void) {
    this.#seed = seed;
    this.#context = context;
    this.#trace = trace;
  }

  /** Schedules the faults. Each fault has its own random numbers, so it does not depend on the others. */
  run(planned: readonly PlannedFault[]): void {
    for (const { number, atMs, kind } of planned) {
      this.#context.timeline.after(atMs, 'fault', () => {
        if (this.#context.over) return;
        this.#trace(`fault ${number}: ${kind}`);
        if (faults[kind].happen(this.#context, Random.of(this.#seed, `fault ${number}`)))
          this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
        else this.#trace(`fault ${number} has no target`);
      });
    }
  }
}

function kill(members: readonly SimulatedMember[], why: string): boolean {
  const living = members.filter((member) => member.alive);
  for (const member of living) member.crash(why);
  return living.length > 0;
}

/**
 * Demotes the leader and sends it further requests while it steps down. Returns false if the leader is needed or is not a voter.
 */
function retire(context: FaultContext, leader: SimulatedMember): boolean {
  const configuration = leader.status?.configuration;
  if (configuration === undefined || context.damagedMembers.length > 0) return false;
  const votes = (): boolean => leader.status?.configuration.voters.includes(leader.id) === true;
  if (configuration.voters.length < 3 || !votes()) return false;
  context.changeMembership(leader, [{ kind: 'demote', member: leader.id }]);
  const poll = (pollsLeft: number): void => {
    if (leader.status?.role !== 'leader' || pollsLeft === 0) return;
    if (!votes()) {
      leader.transferLeadership(null);
      context.changeMembership(leader, [{ kind: 'promote', member: leader.id }]);
    }
    context.later(0.01 * context.electionMs, leader, () => poll(pollsLeft - 1));
  };
  poll(100);
  return true;
}

function onOne(members: readonly SimulatedMember[], random: Random, happen: (one: SimulatedMember) => void): boolean {
  if (members.length === 0) return false;
  happen(random.pick(members));
  return true;
}
