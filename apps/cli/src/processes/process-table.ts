import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** A process that has not ended. */
export interface RunningProcess {
  readonly pid: number;
  readonly parentPid: number;
  /** Distinguishes the process from a later one with the same id. */
  readonly startTime: string;
  /** Null if the system does not report it. */
  readonly session: string | null;
}

const psOutputBytesMax = 16 * 1024 * 1024;

/** Lists the processes of the machine. The list is empty on Windows. Linux needs no `ps`, which small container images lack. */
export function runningProcesses(): readonly RunningProcess[] {
  if (process.platform === 'win32') return [];
  return process.platform === 'linux' ? processesOfProc() : processesOfPs();
}

export function processesOfProc(): readonly RunningProcess[] {
  return (orNull(() => readdirSync('/proc')) ?? []).flatMap((name) => {
    const stat = /^\d+$/.test(name) ? orNull(() => readFileSync(`/proc/${name}/stat`, 'latin1')) : null;
    if (stat === null) return [];
    // See proc_pid_stat(5). The name of the program can contain spaces and parentheses.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state, parentPid, session, threads, startTime] = [fields[0], fields[1], fields[3], fields[17], fields[19]];
    // The first thread can be a zombie while the others still hold the ports.
    if (state === 'Z' && Number(threads) <= 1) return [];
    return [{ pid: Number(name), parentPid: Number(parentPid), startTime: startTime ?? '', session: session ?? null }];
  });
}

export function processesOfPs(): readonly RunningProcess[] {
  const columns = ['pid', 'ppid', 'stat', 'lstart'].flatMap((column) => ['-o', `${column}=`]);
  const { stdout } = spawnSync('ps', ['-A', ...columns], { encoding: 'utf8', maxBuffer: psOutputBytesMax });
  // The output is missing if `ps` cannot start.
  return [...((stdout as string | null) ?? '').matchAll(/^ *(\d+) +(\d+) +[^Z ]\S* +(.*)$/gm)].map(
    ([, pid, parentPid, startTime]) => ({
      pid: Number(pid),
      parentPid: Number(parentPid),
      startTime: startTime!,
      session: null,
    }),
  );
}

/** Whether a process started with this `NAME=value`. Works only on Linux. */
export function hasVariable(pid: number, assignment: string): boolean {
  return orNull(() => readFileSync(`/proc/${pid}/environ`, 'latin1').split('\0'))?.includes(assignment) ?? false;
}

/** A process can end at any time, and those of other users may be hidden. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
