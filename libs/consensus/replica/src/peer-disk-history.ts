import { assert, hexOf } from '@env-cli/support';

import type { Hello, HelloRefusal } from './hello.ts';
import { mergeClaims, describeLoss, noDiskClaims, promisedBy, type DiskClaims } from './disk-claims.ts';
import type { PeerMessage } from '@env-cli/raft';

/** The claims that one process made about its disk. */
export interface DiskIncarnation {
  /** `Hello.startNonce`. */
  readonly startNonce: number;
  readonly claimed: DiskClaims;
}

/** The recorded claims about the disk of another member. */
export interface PeerDisk {
  /** 16 bytes. */
  readonly diskId: Uint8Array;
  /** The last processes that used the disk, newest last. At most {@link incarnationsMax}. */
  readonly incarnations: readonly DiskIncarnation[];
  /** The merged claims of all earlier processes. */
  readonly earlier: DiskClaims;
}

/**
 * Number of processes of one disk whose claims are kept separately. Only one of them runs, and a message is in transit for
 * seconds at most, so no message of an earlier process can still arrive.
 */
export const incarnationsMax = 4;

/**
 * Maximum number of recorded disks, which is more than a cluster has members. Above it, the disk without new claims for the
 * longest time is removed, because its member has left the cluster.
 */
export const peerDisksMax = 64;

interface PeerDiskRecord {
  readonly diskId: Uint8Array;
  incarnations: { readonly startNonce: number; claimed: DiskClaims }[];
  earlier: DiskClaims;
}

/** The highest index that a follower has accepted in the newest term, and the process that accepted it. */
interface Acceptance {
  readonly process: PeerProcess;
  readonly term: number;
  readonly matchIndex: number;
}

/**
 * Records what the disks of other members have claimed, to detect a member that returns with an older copy of its disk
 * (docs/decisions/0012-outdated-disks.md).
 *
 * Claims are recorded per process. The state that a process found on its disk at its start is compared only with the claims of
 * earlier processes. A late hello describes the disk before the later claims of the same process. If a record is lost, an older
 * disk may be accepted. A lost record never causes a refusal.
 */
export class PeerDiskHistory {
  /** Ordered by the time of the last new claim, newest last. */
  readonly #disks = new Map<string, PeerDiskRecord>();
  /** By member id. */
  readonly #acceptances = new Map<number, Acceptance>();
  #changes = 0;

  constructor(disks: readonly PeerDisk[]) {
    for (const { diskId, incarnations, earlier } of disks.slice(0, peerDisksMax)) {
      this.#disks.set(hexOf(diskId), {
        diskId,
        incarnations: incarnations.slice(-incarnationsMax).map((incarnation) => ({ ...incarnation })),
        earlier,
      });
    }
  }

  /** Increases with each new claim. */
  get changes(): number {
    return this.#changes;
  }

  get disks(): PeerDisk[] {
    return [...this.#disks.values()].map(({ diskId, incarnations, earlier }) => ({
      diskId,
      incarnations: incarnations.map((incarnation) => ({ ...incarnation })),
      earlier,
    }));
  }

  /** Refuses a member whose disk lacks data that an earlier process claimed to have stored. */
  refuse({
    memberId,
    diskId,
    startNonce,
    found,
  }: Pick<Hello, 'memberId' | 'diskId' | 'startNonce' | 'found'>): HelloRefusal | null {
    const disk = this.#disks.get(hexOf(diskId));
    if (disk === undefined) return null;
    const others = disk.incarnations.filter((incarnation) => incarnation.startNonce !== startNonce);
    const claimed = others.reduce((most, incarnation) => mergeClaims(most, incarnation.claimed), disk.earlier);
    const loss = describeLoss(found, claimed);
    if (loss === null) return null;
    const message =
      `member ${memberId} has an older copy of its own disk ${hexOf(diskId)}: ${loss}. Votes and committed entries are` +
      ' missing on it, so the member is refused. If the newer data directory still exists, start the member with it. Otherwise remove' +
      ` member ${memberId} from the cluster ('env-cli member remove ${memberId}'), empty the directory and add a new member with an` +
      " unused id ('env-cli member add').";
    return { code: 'older-disk', message };
  }

  /** Records a claim of a process that was admitted. */
  recordClaims(diskId: Uint8Array, startNonce: number, claims: DiskClaims): void {
    const incarnation = this.#incarnationOf(diskId, startNonce);
    const claimed = mergeClaims(incarnation.claimed, claims);
    if (claimed === incarnation.claimed || isSame(claimed, incarnation.claimed)) return;
    incarnation.claimed = claimed;
    this.#changes++;
    this.#putLast(hexOf(diskId));
  }

  /**
   * Records a claim that the leader derived from its progress of a follower. It belongs to the process that accepted the entries,
   * and not to the one with the newest stream: a late stream of an ended process would make the running one seem outdated.
   */
  recordFollowerClaims(memberId: number, claims: DiskClaims): void {
    const process = this.#acceptances.get(memberId)?.process;
    if (process !== undefined) this.recordClaims(process.diskId, process.startNonce, claims);
  }

  /** Records the claims that a message implies. Called for each message; few contain a new claim. */
  recordMessage(sender: PeerProcess, to: number, message: PeerMessage): void {
    if (message.kind === 'append-accepted')
      this.#recordAcceptance({ process: sender, term: message.term, matchIndex: message.matchIndex });
    if (message.term < sender.term || (message.term === sender.term && message.kind === 'append-accepted')) return;
    const promised = promisedBy(sender.memberId, to, message);
    if (promised === null) return;
    sender.term = Math.max(sender.term, promised.term);
    this.recordClaims(sender.diskId, sender.startNonce, { ...noDiskClaims, ...promised });
  }

  #recordAcceptance(next: Acceptance): void {
    const known = this.#acceptances.get(next.process.memberId);
    if (known === undefined || next.term > known.term || (next.term === known.term && next.matchIndex > known.matchIndex))
      this.#acceptances.set(next.process.memberId, next);
  }

  #putLast(key: string): void {
    const disk = this.#disks.get(key)!;
    this.#disks.delete(key);
    this.#disks.set(key, disk);
  }

  #incarnationOf(diskId: Uint8Array, startNonce: number): PeerDiskRecord['incarnations'][number] {
    const key = hexOf(diskId);
    let disk = this.#disks.get(key);
    if (disk === undefined) {
      const [longestSilent] = this.#disks.keys();
      if (this.#disks.size >= peerDisksMax) this.#disks.delete(longestSilent!);
      disk = { diskId: diskId.slice(), incarnations: [], earlier: noDiskClaims };
      this.#disks.set(key, disk);
    }
    const known = disk.incarnations.find((incarnation) => incarnation.startNonce === startNonce);
    if (known !== undefined) return known;
    const incarnation = { startNonce, claimed: noDiskClaims };
    disk.incarnations.push(incarnation);
    while (disk.incarnations.length > incarnationsMax)
      disk.earlier = mergeClaims(disk.earlier, disk.incarnations.shift()!.claimed);
    assert(disk.incarnations.at(-1) === incarnation, 'the newest process is kept');
    return incarnation;
  }
}

/** The process of a member that sends on a stream. */
export class PeerProcess {
  readonly memberId: number;
  readonly diskId: Uint8Array;
  readonly startNonce: number;
  /** The highest term received on this stream. */
  term = -1;

  constructor({ memberId, diskId, startNonce }: Pick<Hello, 'memberId' | 'diskId' | 'startNonce'>) {
    this.memberId = memberId;
    this.diskId = diskId;
    this.startNonce = startNonce;
  }
}

function isSame(a: DiskClaims, b: DiskClaims): boolean {
  return a.term === b.term && a.votedFor === b.votedFor && a.entryTerm === b.entryTerm && a.entryIndex === b.entryIndex;
}
