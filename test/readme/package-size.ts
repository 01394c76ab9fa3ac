import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { expect } from '@jest/globals';

/** docs/first-steps.md states the sum for the full package with its dependencies. */
const programBytesMax = 38e6;
const manualBytesMax = 3e6;

export function filesBelow(root: string): string[] {
  const entries = readdirSync(root, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
}

export function allocatedBytes(root: string): number {
  return filesBelow(root).reduce((sum, path) => sum + statSync(path).blocks * 512, 0);
}

/** `modules` is the folder `node_modules` that contains the full package. */
export function expectFullSize(modules: string): void {
  const manualBytes = allocatedBytes(join(modules, 'env-cli/docs'));
  expect(manualBytes).toBeLessThan(manualBytesMax);
  expect(allocatedBytes(modules) - manualBytes).toBeLessThan(programBytesMax);
}
