import { readFileSync } from 'node:fs';

/** The limit of this process on open files and connections. Infinity if it is unknown: only Linux names it in a file. */
export function openFilesMax(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
