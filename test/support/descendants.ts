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

/** The children of a process, and theirs. Threads and processes may end meanwhile. Works only on Linux. */
export function descendantsOf(parent: number): number[] {
  const threads = unlessEnded(() => readdirSync(`/proc/${parent}/task`)) ?? [];
  const lists = threads.map((thread) => unlessEnded(() => readFileSync(`/proc/${parent}/task/${thread}/children`, 'utf8')));
  const children = (lists.join(' ').match(/\d+/g) ?? []).map(Number);
  return [...children, ...children.flatMap(descendantsOf)];
}

/** The words of the command line, each followed by a zero byte. Empty for a process that has ended. Works only on Linux. */
export function commandOf(pid: number): string {
  return unlessEnded(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? '';
}

function unlessEnded<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
