import { readdirSync, readFileSync } from 'node:fs';

/**
 * Kills the children of a process, and theirs. Code that waits for one of them then sees its exit and cleans up.
 * Works only on Linux. On other systems, the terminal sends Ctrl-C to all processes.
 */
export function killDescendants(parent: number = process.pid): void {
  for (const pid of descendantsOf(parent)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  }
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
