import { expect, test } from '@jest/globals';

import { allocatedBytes } from './counters.ts';

/**
 * The memory that the state machine allocates is a measure of its work that does not depend on the speed of the machine. If a change
 * exceeds a limit, look for new objects or views per variable.
 */
test.each([
  { variablesPerWrite: 1, bytesMax: 4200 },
  { variablesPerWrite: 100, bytesMax: 900 },
])(
  'a write of $variablesPerWrite variables allocates at most $bytesMax bytes for each',
  async ({ variablesPerWrite, bytesMax }) => {
    const bytesPerVariable = await allocatedBytes(variablesPerWrite);
    expect(bytesPerVariable).toBeGreaterThan(0);
    expect(bytesPerVariable).toBeLessThan(bytesMax);
  },
);
