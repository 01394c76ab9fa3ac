import type { MemberIdentity } from '@env-cli/keyspace';
import {
  type Hello,
  type HelloExpectation,
  type HelloRefusal,
  type Introduction,
  introductionOf,
  isProven,
  type MemberLocation,
  protocolRange,
  refuseHello,
  type DiskClaims,
} from '@env-cli/replica';
import { equalBytes } from '@env-cli/support';

export interface PeerRegistryOptions {
  readonly bootstrapId: Uint8Array;
  readonly clusterId: Uint8Array;
  /** The epoch in the first entry of the cluster. */
  readonly epoch: number;
  readonly memberId: number;
  readonly diskId: Uint8Array;
  readonly apiAddress: string;
  /** The highest feature level that this software supports. */
  readonly featureLevelMax: number;
  readonly startNonce: number;
  /** The data of the first entry of the cluster. A member that has it was added to the cluster. */
  readonly firstEntry: Uint8Array;
}

/** The members and the feature level in a state. */
export interface ClusterMembership {
  readonly members: readonly MemberIdentity[];
  /** The highest member id that was ever used. */
  readonly memberIdLast: number;
  readonly featureLevel: number;
  /** The replaced member by its replacement (`Roster.replacements`). */
  readonly replacements: ReadonlyMap<number, number>;
}

type PeerAddress = Pick<MemberIdentity, 'memberId' | 'address'>;

/** Maximum number of unverified peers. */
const unverifiedPeersMax = 32;

/** The members of a bootstrapped cluster, as this member knows them. */
export class PeerRegistry {
  readonly #options: PeerRegistryOptions;
  readonly #apiAddresses = new Map<number, string>();
  /** The highest feature level that each member supports, from its hello. */
  readonly #featureLevelsMax = new Map<number, number>();
  readonly #locations = new Map<number, MemberLocation>();
  #members: readonly MemberIdentity[] = [];
  #memberIdLast = 0;
  #featureLevel = 0;
  #replacements: ReadonlyMap<number, number> = new Map();
  #hasNoState = false;
  #configuredPeers: readonly PeerAddress[] = [];
  /**
   * Peers that introduced themselves and are not in the state of this member. They were added while this member was offline, or
   * this member has no state yet.
   */
  readonly #unverifiedPeers = new Map<number, MemberIdentity>();

  constructor(options: PeerRegistryOptions) {
    this.#options = options;
    this.#apiAddresses.set(options.memberId, options.apiAddress);
    this.#featureLevelsMax.set(options.memberId, options.featureLevelMax);
  }

  get members(): readonly MemberIdentity[] {
    return this.#members;
  }

  get others(): readonly MemberIdentity[] {
    return this.#members.filter((member) => member.memberId !== this.#options.memberId);
  }

  /**
   * The peers with which this member exchanges messages: {@link others} and the unverified peers.
   *
   * A member without a state may know several addresses for a peer. The address from an introduction takes precedence, then the
   * configured one, then the one in the first entry, which is the oldest.
   */
  get reachable(): readonly PeerAddress[] {
    const unverifiedPeers = [...this.#unverifiedPeers.values()];
    if (!this.#hasNoState) return [...this.others, ...unverifiedPeers];
    const found = new Map<number, PeerAddress>();
    for (const member of [...this.others, ...this.#configuredPeers, ...unverifiedPeers]) found.set(member.memberId, member);
    found.delete(this.#options.memberId);
    return [...found.values()];
  }

  /** Returns the introduction for a peer that may not know this member. Null until the state of this member contains it. */
  introduction(toMemberId: number): Introduction | null {
    const { memberId, diskId, startNonce, firstEntry } = this.#options;
    const own = this.#members.find((member) => member.memberId === memberId);
    return own === undefined ? null : introductionOf(firstEntry, { memberId, diskId, toMemberId, startNonce }, own.address);
  }

  /**
   * Admits a peer that is not in the local state and proves that it was added to the cluster. Returns whether there is a new peer
   * or a new address to connect to.
   *
   * The id of the peer must be higher than all known ids, because it was added while this member was offline. A member
   * without a state admits any peer with the proof. The peer may be the leader, without which this member cannot catch up
   * (raft.pdf §6).
   */
  admit(hello: Hello, introduction: Introduction): boolean {
    const { memberId, diskId } = hello;
    if (!this.#mayBeNew(hello)) return false;
    const known = this.#unverifiedPeers.get(memberId);
    const hasPlace = known === undefined ? this.#unverifiedPeers.size < unverifiedPeersMax : equalBytes(known.diskId, diskId);
    if (!hasPlace || hello.clusterId === null || !isProven(this.#options.firstEntry, hello, introduction)) return false;
    this.#unverifiedPeers.set(memberId, { memberId, diskId, address: introduction.address });
    return known?.address !== introduction.address;
  }

  /** The feature level of the cluster in the applied state. */
  get featureLevel(): number {
    return this.#featureLevel;
  }

  update({ members, memberIdLast, featureLevel, replacements }: ClusterMembership): void {
    this.#members = members;
    this.#memberIdLast = memberIdLast;
    this.#featureLevel = featureLevel;
    this.#replacements = replacements;
    this.#hasNoState = false;
    for (const memberId of this.#unverifiedPeers.keys()) if (memberId <= memberIdLast) this.#unverifiedPeers.delete(memberId);
    for (const announced of [this.#apiAddresses, this.#featureLevelsMax, this.#locations])
      for (const memberId of announced.keys()) if (!this.#isReachable(memberId)) announced.delete(memberId);
  }

  /**
   * Called after this member joined a cluster whose state it does not have yet. It then trusts the introductions of all peers
   * with the proof. `configuredPeers` are the members from the configuration. They may include this member.
   */
  startWithoutState(configuredPeers: readonly PeerAddress[]): void {
    this.#hasNoState = true;
    this.#configuredPeers = configuredPeers;
  }

  /** The replaced member by its replacement. */
  get replacements(): ReadonlyMap<number, number> {
    return this.#replacements;
  }

  /** The API address from the hello of a member; null before the first hello. */
  apiAddress(memberId: number): string | null {
    return this.#apiAddresses.get(memberId) ?? null;
  }

  /** The highest feature level that a member supports, from its hello; null before the first hello. */
  featureLevelMax(memberId: number): number | null {
    return this.#featureLevelsMax.get(memberId) ?? null;
  }

  /** The location that a member announced last; null before its first connection. */
  location(memberId: number): MemberLocation | null {
    return this.#locations.get(memberId) ?? null;
  }

  recordLocation(memberId: number, location: MemberLocation): void {
    this.#locations.set(memberId, location);
  }

  /** Whether the members have announced more than one region. */
  get isStretched(): boolean {
    return new Set([...this.#locations.values()].flatMap(({ region }) => region || [])).size > 1;
  }

  recordHello(hello: Hello): void {
    this.#apiAddresses.set(hello.memberId, hello.apiAddress);
    this.#featureLevelsMax.set(hello.memberId, hello.featureLevel);
  }

  /** `found`: the disk claims at the start of this process. */
  hello(toMemberId: number, found: DiskClaims): Hello {
    const { bootstrapId, startNonce, clusterId, epoch, memberId, diskId, apiAddress, featureLevelMax } = this.#options;
    return {
      bootstrapId,
      clusterId,
      epoch,
      memberId,
      diskId,
      toMemberId,
      protocolMin: protocolRange.min,
      protocolMax: protocolRange.max,
      featureLevel: featureLevelMax,
      apiAddress,
      coordinatorDiskId: null,
      startNonce,
      found,
    };
  }

  /**
   * Returns why a peer must not send messages; null if it may. It must be a bootstrapped member with the known disk, or an
   * unverified peer.
   */
  refuse(hello: Hello): HelloRefusal | null {
    return refuseNotBootstrapped(hello, this.#refuseUnknown(hello, [...this.#members, ...this.#unverifiedPeers.values()]));
  }

  /** Returns why a peer must not forward commands or fetch the state; null if it may. Unverified peers are refused. */
  refuseUnverified(hello: Hello): HelloRefusal | null {
    const refusal = this.refuseIdentity(hello);
    if (refusal?.code !== 'unknown-member' || !this.#unverifiedPeers.has(hello.memberId))
      return refuseNotBootstrapped(hello, refusal);
    const { code } = refusal;
    const message = `member ${hello.memberId} was added while this member was offline. Until the local state contains it, it may only send messages and snapshots`;
    return { code, message };
  }

  /** Returns why a peer is not a member according to the state; null if it is. It need not be bootstrapped. */
  refuseIdentity(hello: Hello): HelloRefusal | null {
    return this.#refuseUnknown(hello, this.#members);
  }

  #refuseUnknown(hello: Hello, known: readonly MemberIdentity[]): HelloRefusal | null {
    const { bootstrapId, clusterId, epoch, memberId } = this.#options;
    const diskIds = this.#hasNoState ? null : new Map(known.map((member) => [member.memberId, member.diskId]));
    const own: HelloExpectation = {
      bootstrapId,
      clusterId,
      epoch,
      memberId,
      diskIds,
      memberIdLast: this.#hasNoState ? 0 : this.#memberIdLast,
      initialMembers: this.#hasNoState ? [hello.memberId] : [],
      featureLevel: this.#featureLevel,
    };
    return refuseHello(own, hello);
  }

  /** Whether the peer may have been added without the knowledge of this member. */
  #mayBeNew(hello: Hello): boolean {
    const refusal = this.refuseIdentity(hello);
    if (this.#hasNoState) return refusal === null && !this.#members.some((member) => member.memberId === hello.memberId);
    return refusal?.code === 'unknown-member' && hello.memberId > this.#memberIdLast;
  }

  /** Whether the id is that of this member or of a reachable peer. */
  #isReachable(memberId: number): boolean {
    return memberId === this.#options.memberId || this.reachable.some((member) => member.memberId === memberId);
  }
}

function refuseNotBootstrapped(hello: Hello, refusal: HelloRefusal | null): HelloRefusal | null {
  if (refusal !== null || hello.clusterId !== null) return refusal;
  return { code: 'not-formed', message: `member ${hello.memberId} does not have the first entry of the cluster yet` };
}
