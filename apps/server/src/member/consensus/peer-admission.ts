import type { SnapshotLease, PeersHost, SnapshotOffer, SnapshotSink } from '@env-cli/peers-grpc';
import type { Index, MemberId, PeerMessage } from '@env-cli/raft';
import {
  type PeerDiskHistory,
  type Forward,
  type ForwardReply,
  type Hello,
  type HelloReply,
  type HelloRefusal,
  type Introduction,
  type MemberLocation,
  type Replica,
  PeerProcess,
  type DiskClaims,
} from '@env-cli/replica';
import { assert } from '@env-cli/support';

import { notBootstrapped } from '../bootstrap/hello-only-admission.ts';
import { MemberRefused } from '../member-refused.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { SnapshotTransfers } from '../snapshots/snapshot-transfers.ts';
import type { ThreadHost } from '../threads/worker-main.ts';

/** Components that exist once the member has started. */
export interface MemberServices {
  readonly firstEntry: Uint8Array;
  readonly replica: Replica;
  readonly snapshots: SnapshotTransfers;
  readonly diskHistory: PeerDiskHistory;
  readonly connectionsChanged: () => void;
  /** Called after a peer was admitted that the replicated state does not name yet. */
  readonly onUnverifiedPeer: () => void;
}

/**
 * Decides which peers may connect, and passes their messages to the replica. A peer must be a member of the cluster, and its disk
 * must contain at least the data that it claimed earlier.
 */
export class PeerAdmission implements PeersHost {
  readonly #peerRegistry: PeerRegistry;
  readonly #host: ThreadHost;
  readonly #memberId: number;
  /** The process that sends messages, by member. */
  readonly #peerProcesses = new Map<number, PeerProcess>();
  #services: MemberServices | null = null;

  constructor(memberId: number, peerRegistry: PeerRegistry, host: ThreadHost) {
    this.#memberId = memberId;
    this.#peerRegistry = peerRegistry;
    this.#host = host;
  }

  open(services: MemberServices): void {
    this.#services = services;
  }

  hello(toMemberId: number): Hello {
    return this.#peerRegistry.hello(toMemberId, this.#requireServices().replica.found);
  }

  admit(hello: Hello, introduction: Introduction): void {
    if (this.#services === null || !this.#peerRegistry.admit(hello, introduction)) return;
    const { memberId } = hello;
    this.#host.log(
      'info',
      `member ${memberId} at ${introduction.address} is not in the local state yet, but it proved that it was added. Its connection is accepted.`,
    );
    this.#services.onUnverifiedPeer();
  }

  refuse(hello: Hello): HelloRefusal | null {
    if (this.#services === null) return notBootstrapped;
    return this.#peerRegistry.refuse(hello) ?? this.#refuseOlderDisk(hello);
  }

  refuseUnverified(hello: Hello): HelloRefusal | null {
    if (this.#services === null) return notBootstrapped;
    return this.#peerRegistry.refuseUnverified(hello) ?? this.#refuseOlderDisk(hello);
  }

  replyToHello(hello: Hello): HelloReply {
    if (this.#services === null) return { refusal: notBootstrapped };
    const refusal = this.#peerRegistry.refuseIdentity(hello) ?? this.#refuseOlderDisk(hello);
    if (refusal !== null) return { refusal };
    return { welcome: { hello: this.hello(hello.memberId), firstEntry: this.#services.firstEntry } };
  }

  introduction(toMemberId: number): Introduction | null {
    return this.#peerRegistry.introduction(toMemberId);
  }

  streamOpened(hello: Hello, location: MemberLocation): void {
    this.#peerProcesses.set(hello.memberId, new PeerProcess(hello));
    this.#peerRegistry.recordLocation(hello.memberId, location);
    this.#services?.connectionsChanged();
  }

  received(from: MemberId, message: PeerMessage): void {
    if (this.#services === null) return;
    const { replica, diskHistory } = this.#services;
    const sender = this.#peerProcesses.get(from);
    if (sender !== undefined) diskHistory.recordMessage(sender, this.#memberId, message);
    // Snapshots have their own streams, so a snapshot header on this stream is ignored.
    if (message.kind !== 'snapshot') replica.received(from, message);
  }

  diskClaims(): DiskClaims {
    return this.#requireServices().replica.diskClaims;
  }

  diskClaimed({ diskId, startNonce }: Hello, claims: DiskClaims): void {
    this.#services?.diskHistory.recordClaims(diskId, startNonce, claims);
  }

  /**
   * Records the disk claims that followers reported to this leader. Some followers do not know yet that these entries are
   * committed.
   */
  recordFollowers(): void {
    if (this.#services === null) return;
    const { replica, diskHistory } = this.#services;
    replica.forEachFollowerClaims((memberId, claims) => diskHistory.recordFollowerClaims(memberId, claims));
  }

  unreachable(to: MemberId): void {
    this.#services?.replica.unreachable(to);
    this.#services?.connectionsChanged();
  }

  forwarded(from: MemberId, forward: Forward): void {
    this.#services?.replica.forwarded(from, forward);
  }

  forwardReplied(from: MemberId, reply: ForwardReply): void {
    this.#services?.replica.forwardReplied(from, reply);
  }

  peerStopped(peer: MemberId): void {
    this.#services?.replica.peerStopped(peer);
  }

  forwardsBroken(to: MemberId): void {
    this.#services?.replica.forwardsBroken(to);
  }

  peerReached(hello: Hello): void {
    this.#peerRegistry.recordHello(hello);
    this.#services?.connectionsChanged();
  }

  refusedBy(memberId: number, refusal: HelloRefusal): void {
    // These refusals come from a member of the same cluster. It knows this member with a different disk, with a newer state, or
    // as removed.
    if (refusal.code === 'other-disk' || refusal.code === 'older-disk' || refusal.code === 'removed-member')
      this.#host.fail(new MemberRefused(refusal.code, `member ${memberId} refuses this one: ${refusal.message}`));
  }

  snapshotOffered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotSink> {
    return this.#requireServices().snapshots.offered(from, offer);
  }

  snapshotReceived(from: MemberId, offer: SnapshotOffer): Promise<string | null> {
    return this.#requireServices().snapshots.arrived(from, offer);
  }

  leaseSnapshot(from: MemberId, indexMin: Index): Promise<SnapshotLease> {
    return this.#requireServices().snapshots.leaseSnapshot(from, indexMin);
  }

  report(message: string): void {
    this.#host.log('warn', message);
  }

  #refuseOlderDisk(hello: Hello): HelloRefusal | null {
    // Record the claims of the previous process before the new one is checked.
    this.recordFollowers();
    return this.#requireServices().diskHistory.refuse(hello);
  }

  #requireServices(): MemberServices {
    assert(this.#services !== null, 'streams are accepted and opened only after the start');
    return this.#services;
  }
}
