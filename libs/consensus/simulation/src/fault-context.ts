import type { MembershipChange } from '@env-cli/raft';

import { Connections } from './connections.ts';
import type { Disks, SimulatedMember } from './simulated-member.ts';
import { drawChanges, isMinority, nonsenseIn, wholeAgain } from './random-changes.ts';
import type { Network } from './network.ts';
import { Newcomers, type Registrar } from './newcomers.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

/** The number of election timeouts after which a requested change is in a log or lost. A process is paused for at most ten. */
const changeMsMax = 20;

/** Sends commands to a member without waiting for the results. */
interface Flooder {
  flood(member: SimulatedMember, count: number, everyMs: number): void;
}

/** The members, the network and the clock of a run, for the faults. */
export class FaultContext {
  readonly timeline: Timeline;
  readonly network: Network;
  readonly members: readonly SimulatedMember[];
  readonly electionMs: number;
  readonly newcomers: Newcomers;
  readonly connections: Connections;
  /** Older copies of disks. */
  readonly copies = new Map<SimulatedMember, Disks>();
  readonly #registrar: Registrar & Flooder;
  #over = false;
  /** The time of the last requested membership change. */
  #changedMs = -Infinity;

  /** `members` grows with each call of `createMember`. See {@link Newcomers}. */
  constructor(
    { timeline, network, members, electionMs }: Pick<FaultContext, 'timeline' | 'network' | 'members' | 'electionMs'>,
    createMember: () => SimulatedMember,
    registrar: Registrar & Flooder,
  ) {
    this.timeline = timeline;
    this.network = network;
    this.members = members;
    this.electionMs = electionMs;
    this.#registrar = registrar;
    this.newcomers = new Newcomers(this, createMember, registrar);
    this.connections = new Connections(this);
  }

  /** Whether the faults have ended. */
  get over(): boolean {
    return this.#over;
  }

  /** The leader with the latest term. A deposed leader may not know that it is deposed. */
  get leader(): SimulatedMember | null {
    const leaders = this.members.filter((member) => member.status?.role === 'leader');
    return leaders.toSorted((a, b) => b.status!.term - a.status!.term)[0] ?? null;
  }

  get runningMembers(): SimulatedMember[] {
    return this.members.filter((member) => member.running);
  }

  /** Members that are lost or damaged. */
  get damagedMembers(): SimulatedMember[] {
    return this.members.filter((member) => member.isLost || member.isDamaged);
  }

  /**
   * Running members that the cluster can lose permanently: together with the lost members, they are a minority of every
   * configuration on any disk.
   */
  get expendableMembers(): SimulatedMember[] {
    // A requested change may still wait in a paused process.
    if (this.timeline.nowMs - this.#changedMs < changeMsMax * this.electionMs) return [];
    const lost = this.damagedMembers.map(({ id }) => id);
    // Damage that was not detected yet. A joining member becomes a voter automatically.
    const damaged = this.members.filter((member) => !member.isLost && member.isDamaged).map(({ id }) => id);
    const configurations = this.members.flatMap((member) => member.configurations);
    return this.runningMembers.filter(
      (member) =>
        !member.isDamaged &&
        !member.onOlderDisk &&
        configurations.every((one) => isMinority([...lost, member.id], [...damaged, member.id], one)),
    );
  }

  /** Requests a random membership change. After a loss, requests only changes that make the remaining members voters. */
  readonly changeMembers = (random: Random): boolean => {
    const { leader, damagedMembers } = this;
    const configuration = leader?.status?.configuration;
    if (leader === null || configuration === undefined) return false;
    const rest = this.members.filter((member) => !damagedMembers.includes(member) && this.newcomers.isKnown(member));
    const changes = damagedMembers.length > 0 ? wholeAgain(configuration, rest) : drawChanges(configuration, rest, random);
    const receiver = this.runningMembers.length > 0 && random.chance(0.1) ? random.pick(this.runningMembers) : leader;
    if (damagedMembers.length === 0 && random.chance(0.3))
      for (const nonsense of nonsenseIn(configuration)) this.changeMembership(receiver, nonsense);
    if (changes.length > 0) this.changeMembership(receiver, changes);
    return changes.length > 0;
  };

  /** Lets clients send a member many commands, about one every `everyMs`. */
  flood(member: SimulatedMember, count: number, everyMs: number): void {
    this.#registrar.flood(member, count, everyMs);
  }

  /** Requests a membership change. `done` is called when the member reports success. */
  changeMembership(receiver: SimulatedMember, changes: readonly MembershipChange[], done?: () => void): void {
    this.#changedMs = this.timeline.nowMs;
    receiver.changeMembership(changes, done);
  }

  /** Replaces lost members and makes all members voters. Repeats this, because a request can end with its leader. */
  #makeWhole(): void {
    const [lost] = this.newcomers.open;
    if (lost !== undefined) this.newcomers.bring({ instead: lost });
    const { leader } = this;
    const configuration = leader?.status?.configuration;
    if (leader !== null && configuration !== undefined) {
      const changes = wholeAgain(
        configuration,
        this.members.filter((member) => !member.isLost && this.newcomers.isKnown(member)),
      );
      if (changes.length > 0) leader.changeMembership(changes);
      this.newcomers.removeLost();
    }
    this.timeline.after(this.electionMs, 'fault', () => this.#makeWhole());
  }

  /**
   * Schedules a callback. It is skipped if the member has restarted or the faults have ended. `member` is null for faults of the
   * network.
   */
  later(delayMs: number, member: SimulatedMember | null, happen: () => void): void {
    const incarnation = member?.incarnationNumber;
    this.timeline.after(delayMs, 'fault', () => {
      if (!this.#over && member?.incarnationNumber === incarnation) happen();
    });
  }

  /** Disconnects two groups of members in both directions. Returns false if no link was cut. */
  readonly partition = (left: readonly SimulatedMember[], right: readonly SimulatedMember[]): boolean => {
    let any = false;
    for (const a of left) {
      for (const b of right) {
        if (a === b) continue;
        this.network.cut(a.id, b.id);
        this.network.cut(b.id, a.id);
        any = true;
      }
    }
    return any;
  };

  /** Restarts a member after a crash, unless it is lost. */
  readonly died = (member: SimulatedMember, downtimeElections: number): void => {
    this.timeline.after(this.#over ? 1 : downtimeElections * this.electionMs, 'fault', () => {
      if (!member.alive && !member.isLost) member.start();
    });
  };

  /** Ends all faults, repairs their effects and replaces lost members. */
  end(): void {
    this.#over = true;
    this.network.heal();
    this.network.clearDelays();
    for (const member of this.members) {
      member.repairClocks();
      member.repairDisks();
      member.resume();
      if (member.onOlderDisk) {
        // The operator has noticed the older disk, even if no peer has rejected it.
        member.crash('its newer disks are restored');
        member.restoreNewestDisks();
      }
      // The next start detects the damage.
      if (member.isDamaged) member.crash('it restarts after the faults');
      if (!member.alive && !member.isLost) member.start();
    }
    this.#makeWhole();
  }
}
