import type { MembershipChange } from '@env-cli/raft';

import type { SimulatedMember } from './simulated-member.ts';
import type { Timeline } from './timeline.ts';

/** The cluster that new members join. */
interface ClusterContext {
  readonly timeline: Timeline;
  readonly electionMs: number;
  readonly members: readonly SimulatedMember[];
  readonly leader: SimulatedMember | null;
  /** Whether the faults have ended. */
  readonly over: boolean;
  changeMembership(receiver: SimulatedMember, changes: readonly MembershipChange[]): void;
}

interface NewMemberOptions {
  /** The lost member to replace. */
  readonly instead?: SimulatedMember | null;
  readonly atOnce?: boolean;
  /** Records the replacement in the state, so that the leader removes the lost member when the new one becomes a voter. */
  readonly paired?: boolean;
  /** Multiplies the duration of each sync. */
  readonly diskSlowness?: number;
}

/** Adds and removes members of the state. */
export interface Registrar {
  /** Adds a member and optionally the member that it replaces. `known` is called when the command is applied. */
  admit(member: SimulatedMember, replaces: SimulatedMember | null, known: () => void): void;
  removeLost(member: SimulatedMember): void;
}

/** Maximum number of members that are not lost. */
const membersMax = 8;

/**
 * Adds new members like an operator. A member starts with an empty disk and an unused id, is added to the state and joins the
 * configuration as a learner. Failed requests are repeated.
 */
export class Newcomers {
  readonly #place: ClusterContext;
  readonly #createMember: () => SimulatedMember;
  readonly #registrar: Registrar;
  /** The new member that the state does not contain yet. Only one at a time, because ids must be added in ascending order. */
  #unknown: SimulatedMember | null = null;
  /** Lost members that have a replacement. */
  readonly #replaced = new Set<SimulatedMember>();
  /** Lost members that were removed from the state. */
  readonly #removed = new Set<SimulatedMember>();

  /** `createMember` starts a member with an empty disk and the next id. */
  constructor(place: ClusterContext, createMember: () => SimulatedMember, registrar: Registrar) {
    this.#place = place;
    this.#createMember = createMember;
    this.#registrar = registrar;
  }

  /** Whether the state contains the member. */
  isKnown(member: SimulatedMember): boolean {
    return this.#unknown !== member;
  }

  /** Lost members without a replacement, if the cluster has space. */
  get open(): SimulatedMember[] {
    const { members } = this.#place;
    if (!this.#hasSpace) return [];
    return members.filter((member) => member.isLost && !this.#replaced.has(member));
  }

  /** Whether all lost members have a replacement and the state contains all new members. */
  get settled(): boolean {
    return this.#unknown === null && this.open.length === 0;
  }

  /**
   * Adds a member, optionally as a replacement (`instead`). With `atOnce`, the same change removes the lost member.
   *
   * Returns false if the cluster is full, if the previous new member is not in the state, or if a member runs on an older copy of
   * its disk: the new member does not know the newer disk and would admit it.
   */
  bring({ instead = null, atOnce = false, paired = false, diskSlowness = 1 }: NewMemberOptions): boolean {
    if (!this.#hasSpace || this.#unknown !== null || this.#place.members.some((member) => member.onOlderDisk)) return false;
    const newcomer = this.#createMember();
    newcomer.diskSlowness = diskSlowness;
    if (instead !== null) this.#replaced.add(instead);
    this.#unknown = newcomer;
    const isNamed = instead !== null && !this.#removed.has(instead);
    this.#registrar.admit(newcomer, paired && isNamed ? instead : null, () => {
      this.#unknown = null;
      this.#addToConfiguration(newcomer, atOnce ? instead : null);
    });
    return true;
  }

  /** Removes lost members from the state when the configuration no longer contains them. */
  removeLost(): void {
    const configuration = this.#place.leader?.status?.configuration;
    if (configuration === undefined) return;
    const named = [...configuration.voters, ...configuration.votersOutgoing, ...configuration.learners];
    for (const member of this.#place.members) {
      if (!member.isLost || !this.isKnown(member) || this.#removed.has(member) || named.includes(member.id)) continue;
      this.#removed.add(member);
      this.#registrar.removeLost(member);
    }
  }

  get #hasSpace(): boolean {
    return this.#place.members.filter((member) => !member.isLost).length < membersMax;
  }

  /** Repeats the request until the configuration contains the new member. */
  #addToConfiguration(newcomer: SimulatedMember, instead: SimulatedMember | null): void {
    if (newcomer.isLost || this.#place.over) return;
    const { leader, timeline, electionMs } = this.#place;
    const configuration = leader?.status?.configuration;
    if (leader !== null && configuration !== undefined) {
      const { voters, votersOutgoing, learners } = configuration;
      if ([...voters, ...votersOutgoing, ...learners].includes(newcomer.id)) return this.removeLost();
      const add = { kind: 'add', member: newcomer.id, as: 'joining' } as const;
      const leaves = instead !== null && (voters.includes(instead.id) || learners.includes(instead.id));
      this.#place.changeMembership(leader, leaves ? [{ kind: 'remove', member: instead.id }, add] : [add]);
    }
    timeline.after(electionMs, 'fault', () => this.#addToConfiguration(newcomer, instead));
  }
}
