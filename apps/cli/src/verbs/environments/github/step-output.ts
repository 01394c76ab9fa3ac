import { type BigIntStats, fstatSync, readFileSync, readlinkSync, statSync } from 'node:fs';

import type { Io } from '../../../output/io.ts';

/** Maximum number of processes between the runner and this one that are examined. */
const ancestorsMax = 64;

/** Whether the runner reads standard output. Only Linux shows who reads a pipe, so each pipe counts on other systems. */
export function reachesRunner({ stdout, env }: Io): boolean {
  // The runner of GitHub gives a step no terminal. act, which runs workflows locally, does.
  if (stdout.isTTY === true && env['ACT'] !== 'true') return false;
  const output = statsOf(stdout);
  if (output === null) return true;
  if (output.isFile() || (output.isCharacterDevice() && stdout.isTTY !== true)) return false;
  return outputsOfStep(env['GITHUB_ENV']!).every((each, _at, [own]) => each === own);
}

/** Whether standard output is redirected to `$GITHUB_ENV`. */
export function writesToEnvFile({ stdout, env }: Io): boolean {
  try {
    const [output, file] = [statsOf(stdout), statSync(env['GITHUB_ENV'] ?? '', { bigint: true })];
    return output?.dev === file.dev && output.ino === file.ino;
  } catch {
    return false;
  }
}

function statsOf(sink: Io['stdout']): BigIntStats | null {
  return 'fd' in sink && typeof sink.fd === 'number' ? fstatSync(sink.fd, { bigint: true }) : null;
}

/** The standard outputs of this process and of its ancestors within the step. Each step has another `$GITHUB_ENV`. */
function outputsOfStep(envFile: string): string[] {
  const outputs: string[] = [];
  try {
    for (let id = 'self'; outputs.length < ancestorsMax;) {
      if (!readFileSync(`/proc/${id}/environ`, 'utf8').split('\0').includes(`GITHUB_ENV=${envFile}`)) break;
      outputs.push(readlinkSync(`/proc/${id}/fd/1`));
      id = /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${id}/status`, 'utf8'))![1]!;
    }
  } catch {
    // The system has no /proc, or the next process is outside the container or belongs to another user.
  }
  return outputs;
}
