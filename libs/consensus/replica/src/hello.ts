import { featureLevelMin } from '@env-cli/environments';
import { equalBytes, hexOf } from '@env-cli/support';

import type { DiskClaims } from './disk-claims.ts';

/** The lowest and highest version of the peer protocol that this program supports. */
export const protocolRange = { min: 3, max: 3 } as const;

/** The first message on every connection between members. It identifies the sender. */
export interface Hello {
  /**
   * 16 bytes that identify a new cluster until it has a cluster id (`bootstrapIdOf`). {@link joiningBootstrapId} if the sender
   * joins an existing cluster.
   */
  readonly bootstrapId: Uint8Array;
  /** The 16 random bytes from the cluster's first entry. Null until the sender has that entry. */
  readonly clusterId: Uint8Array | null;
  /** The epoch of the cluster: above 1 if it was restored from a backup. 0 until the sender has the first entry. */
  readonly epoch: number;
  readonly memberId: number;
  /** 16 bytes. */
  readonly diskId: Uint8Array;
  /** The intended receiver. */
  readonly toMemberId: number;
  readonly protocolMin: number;
  readonly protocolMax: number;
  /** The highest feature level that the sender supports. */
  readonly featureLevel: number;
  /** The API address for clients, as host:port. */
  readonly apiAddress: string;
  /**
   * During a bootstrap: the disk id of the coordinator that the sender follows. Null before the first contact with the
   * coordinator.
   */
  readonly coordinatorDiskId: Uint8Array | null;
  /** 0 … 2^32 − 1, random for each process. */
  readonly startNonce: number;
  /** The state of the sender's disk when its process started. */
  readonly found: DiskClaims;
}

/** The bootstrap id of a member that joins an existing cluster. */
export const joiningBootstrapId = new Uint8Array(16);

/** The order defines the codes on the wire. */
export const helloRefusedCodes = [
  'malformed',
  'other-cluster',
  'not-me',
  'same-member',
  'unknown-member',
  'other-disk',
  'protocol',
  'feature-level',
  'not-formed',
  'older-disk',
  'other-certificate',
  'removed-member',
] as const;

export type HelloRefusedCode = (typeof helloRefusedCodes)[number];

/** Why a member was refused. The message is for the operators of both members. */
export interface HelloRefusal {
  readonly code: HelloRefusedCode;
  readonly message: string;
}

/** The local data against which a hello is checked. */
export interface HelloExpectation {
  readonly bootstrapId: Uint8Array;
  /** Null until this member has the first entry. */
  readonly clusterId: Uint8Array | null;
  /** 0 until this member has the first entry. */
  readonly epoch: number;
  readonly memberId: number;
  /** The disk id of each member in the configuration. Null until this member has the first entry. */
  readonly diskIds: ReadonlyMap<number, Uint8Array> | null;
  /** The highest member id ever used. A lower id that is not in the configuration belongs to a removed member. */
  readonly memberIdLast: number;
  /** The members that are accepted before there is a configuration. */
  readonly initialMembers: readonly number[];
  /** The cluster's feature level. A member with a lower one could not apply all commands. */
  readonly featureLevel: number;
}

/** Checks a hello. Returns null if the sender belongs to the cluster. Has no side effects. */
export function refuseHello(own: HelloExpectation, hello: Hello): HelloRefusal | null {
  const otherCluster = refuseOtherCluster(own, hello);
  if (otherCluster !== null) return otherCluster;
  if (hello.toMemberId !== own.memberId) {
    const message = `member ${hello.memberId} expects member ${hello.toMemberId} at this address, but this is member ${own.memberId}. Unless member ${hello.toMemberId} is being replaced, check the peer addresses of both.`;
    return { code: 'not-me', message };
  }
  if (hello.memberId === own.memberId) {
    return { code: 'same-member', message: `two members have the id ${own.memberId}. Give each member a different id.` };
  }
  const members = own.diskIds === null ? own.initialMembers : [...own.diskIds.keys()];
  if (!members.includes(hello.memberId) && hello.memberId <= own.memberIdLast) {
    const message =
      `member ${hello.memberId} was removed from the cluster, and its id cannot be reused. Stop the member. To add it again, start it with an empty` +
      ` data directory, the id ${own.memberIdLast + 1} and --join.`;
    return { code: 'removed-member', message };
  }
  if (!members.includes(hello.memberId)) {
    const message = `member ${hello.memberId} is not a member of this cluster (members ${members.join(', ')}). Add it to the cluster first.`;
    return { code: 'unknown-member', message };
  }
  const known = own.diskIds?.get(hello.memberId);
  if (known !== undefined && !equalBytes(known, hello.diskId)) {
    const message =
      `member ${hello.memberId} has disk ${hexOf(hello.diskId)}, but the cluster knows it with disk ${hexOf(known)}. Its data directory was` +
      ' wiped or replaced, and its votes are lost, so it is refused. If the old directory still exists, start the member with it.' +
      ` Otherwise remove member ${hello.memberId} from the cluster ('env-cli member remove ${hello.memberId}') and add a new member with an` +
      " unused id ('env-cli member add').";
    return { code: 'other-disk', message };
  }
  const tooOld = refuseFeatureLevel(own.featureLevel, hello);
  if (tooOld !== null) return tooOld;
  if (hello.protocolMax < protocolRange.min || hello.protocolMin > protocolRange.max) {
    const message =
      `member ${hello.memberId} supports the peer protocol versions ${hello.protocolMin} to ${hello.protocolMax}, and member ${own.memberId} supports` +
      ` ${protocolRange.min} to ${protocolRange.max}. Update the older one.`;
    return { code: 'protocol', message };
  }
  return null;
}

/** Checks that a member supports the floor and the cluster's feature level. Returns null if it does. */
export function refuseFeatureLevel(featureLevel: number, hello: Pick<Hello, 'memberId' | 'featureLevel'>): HelloRefusal | null {
  if (hello.featureLevel < featureLevelMin) {
    const message =
      `member ${hello.memberId} supports feature level ${hello.featureLevel}, but this version needs level ${featureLevelMin} on all members, so the cluster cannot roll to it.` +
      ' Make a backup, stop all members, and start all of them with the newer version (docs/guide/upgrading.md).';
    return { code: 'feature-level', message };
  }
  if (hello.featureLevel >= featureLevel) return null;
  const message =
    `member ${hello.memberId} supports feature level ${hello.featureLevel}, but the cluster uses level ${featureLevel}.` +
    ' Start the member with a newer version.';
  return { code: 'feature-level', message };
}

function refuseOtherCluster(own: HelloExpectation, hello: Hello): HelloRefusal | null {
  if (own.clusterId !== null && hello.clusterId !== null) {
    const sameCluster = equalBytes(own.clusterId, hello.clusterId);
    if (sameCluster && own.epoch === hello.epoch) return null;
    if (sameCluster) {
      // A restored cluster keeps the cluster id of its backup. Both clusters may run at the same time.
      const before =
        `member ${hello.memberId} belongs to epoch ${hello.epoch} of cluster ${hexOf(hello.clusterId)}, but this is epoch ${own.epoch}. One of the two clusters was restored from a backup of the other.` +
        ' Stop the members of the cluster that is no longer needed, and check the peer addresses.';
      return { code: 'other-cluster', message: before };
    }
    const message =
      `member ${hello.memberId} belongs to cluster ${hexOf(hello.clusterId)}, but this is cluster ${hexOf(own.clusterId)}.` +
      ' Check the peer addresses, and that each member has the data directory of this cluster.';
    return { code: 'other-cluster', message };
  }
  if (equalBytes(own.bootstrapId, hello.bootstrapId)) return null;
  // The checks of the member id and the disk id decide whether a joining member is accepted.
  if (own.clusterId !== null && hello.clusterId === null && equalBytes(hello.bootstrapId, joiningBootstrapId)) return null;
  const message =
    `member ${hello.memberId} belongs to another cluster: its member list, its bootstrap token or its backup is different.` +
    ' Check the peer addresses. At the first start, also check that all members have the same bootstrap token and the same member list.';
  return { code: 'other-cluster', message };
}
