import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The folders whose links outlast a reboot (systemd.unit(5)). */
const unitFolders = ['etc/systemd/system', 'usr/local/lib/systemd/system', 'usr/lib/systemd/system', 'lib/systemd/system'];
/** In these folders, `systemctl enable` creates its links. */
const dependencyFolder = /\.(?:wants|requires|upholds)$/;
const systemUnit = /^\d+:(?:name=systemd)?:\/system\.slice\/(?:[^/\n]+\.slice\/)*([^/\n]+\.service)$/m;

export interface OwnUnit {
  readonly unit: string;
  readonly unitState: 'enabled' | 'disabled' | 'unknown' | '';
}

/**
 * The system unit whose main process this is, and whether a boot starts it. It reads the files, because `systemctl` would
 * need a child process for each status.
 */
export function ownUnit(root = '/', env = process.env): OwnUnit {
  const none = { unit: '', unitState: '' } as const;
  // A shell, a container engine or a CI job also runs in a unit, and its children inherit the variable.
  if (env['SYSTEMD_EXEC_PID'] !== String(process.pid)) return none;
  let unit = '';
  try {
    unit = systemUnit.exec(readFileSync(join(root, 'proc/self/cgroup'), 'utf8'))?.[1] ?? '';
    if (unit === '') return none;
    const folders = unitFolders.map((folder) => join(root, folder)).filter((folder) => existsSync(folder));
    if (folders.length === 0) return { unit, unitState: 'unknown' };
    return { unit, unitState: folders.some((folder) => hasLink(folder, unit)) ? 'enabled' : 'disabled' };
  } catch {
    return { unit, unitState: 'unknown' };
  }
}

function hasLink(folder: string, unit: string): boolean {
  return readdirSync(folder).some(
    (name) => dependencyFolder.test(name) && lstatSync(join(folder, name, unit), { throwIfNoEntry: false }) !== undefined,
  );
}
