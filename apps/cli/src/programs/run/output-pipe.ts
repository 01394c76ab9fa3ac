import { spawnSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface OutputPipe {
  /** The descriptor for the command. The caller closes it after the start. */
  readonly writeEnd: number;
  readonly readEnd: Socket;
}

/**
 * Creates a real pipe. Node.js gives a command sockets, with which `echo > /dev/stderr` fails on Linux. Returns null on other systems,
 * and without mkfifo or a temporary folder. No data reaches the disk.
 */
export function openOutputPipe(): OutputPipe | null {
  if (process.platform !== 'linux') return null;
  let folder: string | undefined;
  let fd: number | undefined;
  try {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-pipe-'));
    const path = join(folder, 'pipe');
    spawnSync('mkfifo', [path], { stdio: 'ignore' });
    fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    return { writeEnd: openSync(path, constants.O_WRONLY), readEnd: new Socket({ fd, readable: true, writable: false }) };
  } catch {
    if (fd !== undefined) closeSync(fd);
    return null;
  } finally {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
  }
}
