import type { PeerDiskHistory, PeerDisk } from '@env-cli/replica';

/** The durable part of the history of peer disks. Later records are lost in a crash. */
export class SeenDisk {
  durable: readonly PeerDisk[] = [];

  copy(): SeenDisk {
    const copy = new SeenDisk();
    copy.durable = this.durable;
    return copy;
  }

  write(memory: PeerDiskHistory): void {
    this.durable = memory.disks;
  }
}
