import { accessSync, constants, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { atEnd } from '../../kit/lifetime.ts';

/** The memory cgroup of this process, in version 1 of cgroups. Version 2 allows no limits below a cgroup with processes. */
function ownCgroup(): string {
  const [, path = ''] = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
  return join('/sys/fs/cgroup/memory', path);
}

export function memoryLimitMissing(): string | null {
  try {
    accessSync(join(ownCgroup(), 'memory.limit_in_bytes'), constants.W_OK);
    return null;
  } catch {
    return 'this user cannot create a memory cgroup of version 1';
  }
}

/** Returns the words that start a program under a limit. Call it before the program starts, so that the cgroup ends after it. */
export function useMemoryLimit(mib: number): string[] {
  const folder = join(ownCgroup(), `env-cli-test-${process.pid}-${mib}`);
  mkdirSync(folder);
  atEnd(() => rmdirSync(folder));
  writeFileSync(join(folder, 'memory.limit_in_bytes'), String(mib * 2 ** 20));
  return ['sh', '-ec', 'echo $$ > "$0"; exec "$@"', join(folder, 'cgroup.procs')];
}
