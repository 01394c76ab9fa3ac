import { spawnSync } from 'node:child_process';

import { describe } from '@jest/globals';

/**
 * `describe` for tests with requirements on the machine. If `missing` names a reason, the tests are skipped and the title shows
 * the reason. With `CI=true` they run and fail instead, because a skipped test would hide the missing result.
 */
export function describeWhere(title: string, missing: string | null, tests: () => void): void {
  const run: (title: string, tests: () => void) => void =
    missing === null || process.env['CI'] === 'true' ? describe : describe.skip;
  run(missing === null ? title : `${title} (cannot run here: ${missing})`, tests);
}

export const linuxMissing: string | null = process.platform === 'linux' ? null : 'it needs Linux';
export const rootMissing: string | null = process.geteuid?.() === 0 ? null : 'it needs root';

/** Names the first program that is not installed. */
export function missingOf(...programs: string[]): string | null {
  const missing = programs.find((program) => spawnSync(program, ['--version']).error !== undefined);
  return missing === undefined ? null : `it needs ${missing}`;
}
