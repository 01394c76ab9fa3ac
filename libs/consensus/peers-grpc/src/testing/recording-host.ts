import type { Index, MemberId, PeerMessage, Term } from '@env-cli/raft';
import {
  type Forward,
  type ForwardReply,
  type Hello,
  type HelloRefusal,
  type Introduction,
  noDiskClaims,
  protocolRange,
  refuseHello,
  type DiskClaims,
} from '@env-cli/replica';

import { GrpcPeers, type PeersHost } from '../grpc-peers.ts';
import type { SnapshotOffer } from '../snapshot-bytes.ts';
import type { SnapshotLease } from '../snapshot-server.ts';

export function id(name: number): Uint8Array {
  return new Uint8Array(16).fill(name);
}

/** A host that records all calls. */
export class RecordingHost implements PeersHost {
  readonly messages: [number, PeerMessage][] = [];
  readonly forwards: [number, Forward][] = [];
  readonly replies: [number, ForwardReply][] = [];
  readonly reachedPeers: number[] = [];
  readonly refusals: HelloRefusal[] = [];
  readonly reports: string[] = [];
  readonly lost: number[] = [];
  readonly stoppedPeers: number[] = [];
  readonly unanswered: number[] = [];
  readonly chunks: Uint8Array[] = [];
  snapshotProblem: string | null = null;
  readonly wanted: Index[] = [];
  lease: SnapshotLease | null = null;
  ownDiskClaims = noDiskClaims;
  readonly openedBy: number[] = [];
  readonly introductions: Introduction[] = [];
  known = [1, 2];
  /** True if unverified peers are admitted. */
  admits = false;
  readonly admitted: number[] = [];
  readonly diskClaimsReceived: [number, DiskClaims][] = [];
  clusterId = id(7);
  readonly memberId: number;

  constructor(memberId: number) {
    this.memberId = memberId;
  }

  hello(toMemberId: number): Hello {
    return {
      bootstrapId: id(6),
      clusterId: this.clusterId,
      epoch: 1,
      memberId: this.memberId,
      diskId: id(this.memberId),
      toMemberId,
      protocolMin: protocolRange.min,
      protocolMax: protocolRange.max,
      featureLevel: 8,
      apiAddress: `api${this.memberId}:1`,
      coordinatorDiskId: null,
      startNonce: this.memberId,
      found: noDiskClaims,
    };
  }

  admit(hello: Hello, introduction: Introduction): void {
    this.introductions.push(introduction);
    if (this.admits) this.admitted.push(hello.memberId);
  }

  refuse(hello: Hello): HelloRefusal | null {
    return this.#refuse(hello, [...this.known, ...this.admitted]);
  }

  refuseUnverified(hello: Hello): HelloRefusal | null {
    return this.#refuse(hello, this.known);
  }

  #refuse(hello: Hello, known: readonly number[]): HelloRefusal | null {
    const diskIds = new Map(known.map((memberId) => [memberId, id(memberId)]));
    return refuseHello(
      {
        bootstrapId: id(6),
        clusterId: this.clusterId,
        epoch: 1,
        memberId: this.memberId,
        diskIds,
        memberIdLast: 0,
        initialMembers: [],
        featureLevel: 8,
      },
      hello,
    );
  }

  replyToHello(hello: Hello): ReturnType<PeersHost['replyToHello']> {
    const refusal = this.refuse(hello);
    return refusal === null ? { welcome: { hello: this.hello(hello.memberId), firstEntry: id(5) } } : { refusal };
  }

  introduction(): Introduction {
    return { address: `127.0.0.1:${7000 + this.memberId}`, proof: new Uint8Array(32).fill(this.memberId) };
  }

  streamOpened({ startNonce }: Hello): void {
    this.openedBy.push(startNonce);
  }

  diskClaims(): DiskClaims {
    return this.ownDiskClaims;
  }

  diskClaimed({ startNonce }: Hello, diskClaims: DiskClaims): void {
    this.diskClaimsReceived.push([startNonce, diskClaims]);
  }

  received(from: MemberId, message: PeerMessage): void {
    this.messages.push([from, message]);
  }

  unreachable(to: MemberId): void {
    this.lost.push(to);
  }

  forwarded(from: MemberId, forward: Forward): void {
    this.forwards.push([from, forward]);
  }

  forwardReplied(from: MemberId, reply: ForwardReply): void {
    this.replies.push([from, reply]);
  }

  peerStopped(peer: MemberId): void {
    this.stoppedPeers.push(peer);
  }

  forwardsBroken(to: MemberId): void {
    this.unanswered.push(to);
  }

  peerReached(hello: Hello): void {
    this.reachedPeers.push(hello.memberId);
  }

  refusedBy(_memberId: number, refusal: HelloRefusal): void {
    this.refusals.push(refusal);
  }

  report(message: string): void {
    this.reports.push(message);
  }

  snapshotOffered(
    _from: MemberId,
    _offer: SnapshotOffer,
  ): Promise<{ receivedBytes: number; append(bytes: Uint8Array): Promise<void> }> {
    const { chunks } = this;
    return Promise.resolve({
      get receivedBytes() {
        return chunks.reduce((sum, chunk) => sum + chunk.length, 0);
      },
      append: (bytes) => {
        chunks.push(bytes.slice());
        return Promise.resolve();
      },
    });
  }

  snapshotReceived(): Promise<string | null> {
    return Promise.resolve(this.snapshotProblem);
  }

  leaseSnapshot(_from: MemberId, indexMin: Index): Promise<SnapshotLease> {
    this.wanted.push(indexMin);
    return this.lease === null ? Promise.reject(new Error('the state here ends before that')) : Promise.resolve(this.lease);
  }
}

export const heartbeat = (round: number): PeerMessage => ({ kind: 'heartbeat', term: 1 as Term, round, commit: 0 as Index });

export async function listen(host: RecordingHost): Promise<GrpcPeers> {
  return GrpcPeers.listen({ listen: { host: '127.0.0.1', port: 0 }, nowMs: () => performance.now(), random: () => 0.5 }, host);
}
