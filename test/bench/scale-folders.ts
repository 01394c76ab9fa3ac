import type { Client } from '@env-cli/client';

import type { ScaleSteps } from './scale-steps.ts';
import { figure } from './text-table.ts';

const rounds = 101;

/** The median and the highest duration of some work, without a warm-up. */
async function timesOf(work: () => unknown): Promise<string> {
  const timesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const beganMs = performance.now();
    await work();
    timesMs.push(performance.now() - beganMs);
  }
  timesMs.sort((a, b) => a - b);
  return `${figure(timesMs[rounds >> 1]!)} ms, at most ${figure(timesMs.at(-1)!)} ms`;
}

/** Opens the root, which skips all environments, and the folder that contains them. */
export async function measureFolders({ environments }: Client, steps: ScaleSteps): Promise<void> {
  for (const prefix of ['', 'tenants/'])
    await steps.run(`first page of the folder ${prefix || '/'}`, () =>
      timesOf(() => environments.list({ prefix, delimiter: '/', namesOnly: true }).pages().next()),
    );
}
