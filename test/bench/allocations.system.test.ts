import { execFile } from 'node:child_process';
import { execPath } from 'node:process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, test } from '@jest/globals';

const program = fileURLToPath(new URL('./allocations-child.ts', import.meta.url));
/** Without a garbage collection, the size of the heap shows all allocations. */
const flags = ['--disable-warning=ExperimentalWarning', '--min-semi-space-size=1024', '--max-semi-space-size=1024'];

/** Bytes that the state machine allocates for each variable of a write. */
async function allocatedBytes(variablesPerWrite: number): Promise<number> {
  const args = ['--conditions=@env-cli/source', ...flags, program, String(variablesPerWrite)];
  return Number((await promisify(execFile)(execPath, args)).stdout);
}

/**
 * The memory that the state machine allocates is a measure of its work that does not depend on the speed of the machine. If a change
 * exceeds a limit, look for new objects or views per variable.
 */
test.each([
  { variablesPerWrite: 1, bytesMax: 7200 },
  { variablesPerWrite: 100, bytesMax: 900 },
])(
  'a write of $variablesPerWrite variables allocates at most $bytesMax bytes for each',
  async ({ variablesPerWrite, bytesMax }) => {
    const bytesPerVariable = await allocatedBytes(variablesPerWrite);
    expect(bytesPerVariable).toBeGreaterThan(0);
    expect(bytesPerVariable).toBeLessThan(bytesMax);
  },
);
