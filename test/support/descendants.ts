import { existsSync, readdirSync, readFileSync } from 'node:fs';

/**
 * Kills the children of a process, and theirs, and returns their ids. Code that waits for one of them then sees its exit and cleans up.
 * Works only on Linux. On other systems, the terminal sends Ctrl-C to all processes.
 */
export function killDescendants(parent: number = process.pid): number[] {
  const pids = descendantsOf(parent);
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  }
  return pids;
}

/** False for a process that has ended, also if its parent has not collected it. Works only on Linux. */
export function isAlive(pid: number): boolean {
  return existsSync(`/proc/${pid}/cwd`);
}

function descendantsOf(parent: number): number[] {
  try {
    const threads = readdirSync(`/proc/${parent}/task`);
    const lists = threads.map((thread) => readFileSync(`/proc/${parent}/task/${thread}/children`, 'utf8'));
    const children = lists.flatMap((list) => list.split(' ').map(Number)).filter((pid) => pid > 0);
    return [...children, ...children.flatMap(descendantsOf)];
  } catch {
    return [];
  }
}
