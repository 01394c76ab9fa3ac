import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The reason why small disks are not available on this machine, or null. */
export function smallDiskMissing(): string | null {
  if (process.platform !== 'linux') return `a tmpfs needs Linux, and this machine runs ${process.platform}`;
  if (process.getuid?.() !== 0) return 'only root can mount a file system';
  const place = mkdtempSync(join(tmpdir(), 'env-cli-disk-'));
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', place]);
  if (status === 0) spawnSync('umount', [place]);
  rmSync(place, { recursive: true });
  return status === 0 ? null : 'root has no permission to mount a file system';
}

/** A separate file system in memory, mounted at a directory. Its size can be increased. */
export class SmallDisk {
  readonly #path: string;

  constructor(path: string, sizeMiB: number) {
    this.#path = path;
    mount(['-t', 'tmpfs', '-o', `size=${sizeMiB}m,mode=0700`, 'tmpfs', path]);
  }

  grow(sizeMiB: number): void {
    mount(['-o', `remount,size=${sizeMiB}m`, this.#path]);
  }

  /** Throws if a file is still open. The file system is unmounted in this case too. */
  unmount(): void {
    const { status, stderr } = spawnSync('umount', [this.#path], { encoding: 'utf8' });
    if (status === 0) return;
    spawnSync('umount', ['--lazy', this.#path]);
    throw new Error(`umount: ${stderr}`);
  }
}

function mount(args: readonly string[]): void {
  const { status, stderr } = spawnSync('mount', args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`mount ${args.join(' ')}: ${stderr}`);
}
