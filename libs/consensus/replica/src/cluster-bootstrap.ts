import { assert, equalBytes, hexOf } from '@env-cli/support';
import type { MemberIdentity } from '@env-cli/keyspace';

import { type Hello, type HelloRefusal, protocolRange, refuseHello } from './hello.ts';
import { noDiskClaims } from './disk-claims.ts';

/**
 * The reply to a member that was accepted during a bootstrap. `firstEntry` is empty if the sender does not have it or the
 * receiver does not need it.
 */
export interface Welcome {
  readonly hello: Hello;
  readonly firstEntry: Uint8Array;
}

export type HelloReply = { readonly welcome: Welcome } | { readonly refusal: HelloRefusal };

/** The fields of a cluster's first log entry that the bootstrap needs. */
export interface FirstEntry {
  readonly clusterId: Uint8Array;
  /** 1 for a new cluster, higher for a restored one. */
  readonly epoch: number;
  readonly members: readonly MemberIdentity[];
}

/** Stores the bootstrap progress of a member. Each call is durable when it returns. */
export interface BootstrapStore {
  /** The disk id of the coordinator that this member follows, or null. */
  readonly followedDiskId: Uint8Array | null;
  followDisk(coordinatorDiskId: Uint8Array): void;
  /** Stores the data of the cluster's first entry. */
  saveFirstEntry(firstEntry: Uint8Array): void;
}

export interface ClusterBootstrapOptions {
  /** Identifies the cluster until it has a cluster id. The same on all members. */
  readonly bootstrapId: Uint8Array;
  readonly memberId: number;
  readonly diskId: Uint8Array;
  readonly apiAddress: string;
  readonly featureLevel: number;
  readonly startNonce: number;
  /** The initial members of the cluster. The same list on all members. */
  readonly initialMembers: readonly { readonly memberId: number; readonly address: string }[];
  /**
   * Creates the data of the first entry, which contains the cluster id. `featureLevel` is the highest level that all members
   * support.
   */
  readonly compose: (members: readonly MemberIdentity[], featureLevel: number) => Uint8Array;
  /** Decodes the first entry. Throws on malformed data. */
  readonly read: (firstEntry: Uint8Array) => FirstEntry;
}

/**
 * Agrees on the first configuration of a new cluster (docs/decisions/0010-bootstrap.md).
 *
 * The coordinator is the initial member with the lowest id. It decides the configuration alone, after every initial member
 * has reported its disk id. A member follows only one disk of the coordinator, and stores that disk id before it replies. If the
 * coordinator's disk is wiped and the coordinator starts again, the second disk cannot get replies from all members. A cluster
 * therefore never gets two first entries.
 */
export class ClusterBootstrap {
  readonly #options: ClusterBootstrapOptions;
  readonly #store: BootstrapStore;
  readonly #coordinatorId: number;
  #followedDiskId: Uint8Array | null;
  /** The members that follow this coordinator, with their disk ids and feature levels. */
  readonly #followers = new Map<number, Pick<Hello, 'diskId' | 'featureLevel'>>();
  #firstEntry: Uint8Array | null = null;

  constructor(options: ClusterBootstrapOptions, store: BootstrapStore) {
    this.#options = options;
    this.#store = store;
    this.#coordinatorId = Math.min(...options.initialMembers.map((member) => member.memberId));
    this.#followedDiskId = store.followedDiskId;
    assert(
      options.initialMembers.some((member) => member.memberId === options.memberId),
      'a member that takes part in a bootstrap is an initial member',
    );
    if (this.#isCoordinator) this.#decideIfAllFollow();
  }

  /** The data of the cluster's first entry, or null before it is known. */
  get firstEntry(): Uint8Array | null {
    return this.#firstEntry;
  }

  /** The other initial members, to which this member sends its hello until it has the first entry. */
  get peers(): readonly { readonly memberId: number; readonly address: string }[] {
    return this.#options.initialMembers.filter((member) => member.memberId !== this.#options.memberId);
  }

  hello(toMemberId: number): Hello {
    const { bootstrapId, memberId, diskId, apiAddress, featureLevel, startNonce } = this.#options;
    return {
      bootstrapId,
      clusterId: this.#decodedEntry?.clusterId ?? null,
      epoch: this.#decodedEntry?.epoch ?? 0,
      memberId,
      diskId,
      toMemberId,
      protocolMin: protocolRange.min,
      protocolMax: protocolRange.max,
      featureLevel,
      apiAddress,
      coordinatorDiskId: this.#isCoordinator ? diskId : this.#followedDiskId,
      startNonce,
      found: noDiskClaims,
    };
  }

  /** Handles the hello of another member. */
  receiveHello(hello: Hello): HelloReply {
    const refusal = this.#refuse(hello) ?? this.#follow(hello);
    if (refusal !== null) return { refusal };
    return { welcome: { hello: this.hello(hello.memberId), firstEntry: this.#firstEntry ?? new Uint8Array() } };
  }

  /** Handles the reply to this member's hello. Returns a refusal if this member cannot continue until an operator acts. */
  receiveReply({ hello, firstEntry }: Welcome): HelloRefusal | null {
    const refusal = this.#refuse(hello);
    if (refusal !== null || this.#firstEntry !== null) return refusal;
    if (firstEntry.length > 0) return this.#adoptEntry(firstEntry);
    if (!this.#isCoordinator) return hello.memberId === this.#coordinatorId ? this.#follow(hello) : null;
    if (hello.coordinatorDiskId === null || !equalBytes(hello.coordinatorDiskId, this.#options.diskId)) return null;
    this.#followers.set(hello.memberId, hello);
    this.#decideIfAllFollow();
    return null;
  }

  get #decodedEntry(): FirstEntry | null {
    return this.#firstEntry === null ? null : this.#options.read(this.#firstEntry);
  }

  get #isCoordinator(): boolean {
    return this.#coordinatorId === this.#options.memberId;
  }

  #refuse(hello: Hello): HelloRefusal | null {
    const { bootstrapId, memberId, initialMembers } = this.#options;
    const entry = this.#decodedEntry;
    return refuseHello(
      {
        bootstrapId,
        clusterId: entry?.clusterId ?? null,
        epoch: entry?.epoch ?? 0,
        memberId,
        diskIds: entry === null ? null : disksOf(entry),
        memberIdLast: 0,
        initialMembers: initialMembers.map((member) => member.memberId),
        featureLevel: 0,
      },
      hello,
    );
  }

  #follow(hello: Hello): HelloRefusal | null {
    if (hello.memberId !== this.#coordinatorId || this.#firstEntry !== null) return null;
    if (this.#followedDiskId === null) {
      this.#store.followDisk(hello.diskId);
      this.#followedDiskId = hello.diskId;
    }
    return equalBytes(this.#followedDiskId, hello.diskId)
      ? null
      : this.#refuseOtherCoordinatorDisk(hello.diskId, this.#followedDiskId);
  }

  #adoptEntry(bytes: Uint8Array): HelloRefusal | null {
    const { memberId, diskId } = this.#options;
    const firstEntry = this.#options.read(bytes);
    const disks = disksOf(firstEntry);
    const own = disks.get(memberId);
    if (own === undefined) return { code: 'unknown-member', message: `the cluster was bootstrapped without member ${memberId}` };
    if (!equalBytes(own, diskId)) {
      const message =
        `the cluster was bootstrapped with another disk of member ${memberId} (${hexOf(own)}; this one is ${hexOf(diskId)}), so its data directory was wiped.` +
        ` Start the member with the old directory, or remove it from the cluster ('env-cli member remove ${memberId}') and add a new member with an unused` +
        " number ('env-cli member add').";
      return { code: 'other-disk', message };
    }
    const coordinatorDisk = disks.get(this.#coordinatorId);
    if (this.#followedDiskId !== null && (coordinatorDisk === undefined || !equalBytes(coordinatorDisk, this.#followedDiskId))) {
      return this.#refuseOtherCoordinatorDisk(coordinatorDisk ?? new Uint8Array(), this.#followedDiskId);
    }
    this.#saveEntry(bytes);
    return null;
  }

  #decideIfAllFollow(): void {
    const members: MemberIdentity[] = [];
    let featureLevel = this.#options.featureLevel;
    for (const { memberId, address } of this.#options.initialMembers) {
      const initialMember = memberId === this.#options.memberId ? this.#options : this.#followers.get(memberId);
      if (initialMember === undefined) return;
      members.push({ memberId, diskId: initialMember.diskId, address });
      featureLevel = Math.min(featureLevel, initialMember.featureLevel);
    }
    const sorted = members.toSorted((a, b) => a.memberId - b.memberId);
    this.#saveEntry(this.#options.compose(sorted, featureLevel));
  }

  #saveEntry(firstEntry: Uint8Array): void {
    this.#store.saveFirstEntry(firstEntry);
    this.#firstEntry = firstEntry;
  }

  #refuseOtherCoordinatorDisk(claimedDiskId: Uint8Array, followedDiskId: Uint8Array): HelloRefusal {
    const message =
      `member ${this.#options.memberId} already follows disk ${hexOf(followedDiskId)} of member ${this.#coordinatorId}, which coordinates the bootstrap, and not` +
      ` disk ${hexOf(claimedDiskId)}. The data directory of member ${this.#coordinatorId} was wiped during the bootstrap.` +
      ' No write was acknowledged yet: remove the data directories of all members and start them again.';
    return { code: 'other-disk', message };
  }
}

function disksOf(firstEntry: FirstEntry): Map<number, Uint8Array> {
  return new Map(firstEntry.members.map((member) => [member.memberId, member.diskId]));
}
