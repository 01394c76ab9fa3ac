import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { buildGo } from '../../support/go-build.ts';
import type { History } from './history.ts';

const run = promisify(execFile);

/** Maximum time to search for one order. If no order is found within this time, the check fails. */
const searchSecondsMax = 60;
/** Maximum time for all searches: one for each environment, and one for all environments together. */
const checkMsMax = 20 * 60_000;

/** The result of a check. */
export interface Linearizability {
  /** `unknown` means that the search ran out of time. */
  readonly verdict: 'ok' | 'illegal' | 'unknown';
  readonly operations: number;
  /** Number of operations with an unknown outcome. */
  readonly open: number;
  /** The environment that is not linearizable, or `all environments together`. */
  readonly where?: string;
  /** A description of the first operation that fits into no order. */
  readonly place?: string;
}

/** Builds the checker once. Returns its path, or the reason why it cannot be built on this machine. */
export async function buildPorcupine(): Promise<string | { readonly missing: string }> {
  const built = await buildGo({
    source: join(import.meta.dirname, 'porcupine'),
    packages: { porcupine: '.' },
  });
  return 'missing' in built ? built : built.porcupine;
}

/**
 * Checks whether an order of the operations exists that matches their times and explains all results, for each environment and
 * for all together. Writes `history.jsonl` to the directory, and the visualization `history.html` if there is no such order.
 */
export async function checkLinearizable(program: string, history: History, directory: string): Promise<Linearizability> {
  const path = join(directory, 'history.jsonl');
  history.write(path);
  const args = ['-history', path, '-picture', join(directory, 'history.html'), '-timeout', `${searchSecondsMax}s`];
  const { stdout } = await run(program, args, { timeout: checkMsMax, killSignal: 'SIGKILL' });
  return JSON.parse(stdout) as Linearizability;
}

/** Returns one line if the history failed the check, otherwise nothing. */
export function linearizabilityViolations({ verdict, where, place }: Linearizability): string[] {
  if (verdict === 'ok') return [];
  return [`porcupine: ${verdict === 'illegal' ? 'no order explains' : 'no order was found in time for'} ${where}: ${place}`];
}
