import { closeSync, openSync, readSync } from 'node:fs';

import type { Io } from '../output/io.ts';
import { posixProgram } from './program-path.ts';

/** Linux reads this much of the first line of a script. */
const firstLineBytesMax = 256;

/** Whether a command is Node.js, or a script whose first line names it. */
export function isNodeProgram(file: string, env: Io['env']): boolean {
  if (file === process.execPath || /(^|[\\/])node(js)?[\d.-]*(\.exe)?$/i.test(file)) return true;
  const path = process.platform === 'win32' ? null : posixProgram(file, env);
  return path !== null && /^#!.*[/ ]node(js)?(\s|$)/.test(startOf(path));
}

/** Empty if the file cannot be read. */
function startOf(path: string): string {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
    const bytes = Buffer.alloc(firstLineBytesMax);
    return bytes.toString('latin1', 0, readSync(descriptor, bytes));
  } catch {
    return '';
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
