import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** docs/first-steps.md states the sum for the full package with its dependencies. */
const programBytesMax = 40.6e6;
const manualBytesMax = 3.4e6;

export function filesBelow(root: string): string[] {
  if (statSync(root).isFile()) return [root];
  const entries = readdirSync(root, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
}

export function allocatedBytes(root: string): number {
  return filesBelow(root).reduce((sum, path) => sum + statSync(path).blocks * 512, 0);
}

/** The bytes by which the full package in the folder `modules` exceeds its limits. */
export function excessBytes(modules: string): Record<'manual' | 'programs', number> {
  const manualBytes = [
    'docs',
    'CHANGELOG.md',
    'SECURITY.md',
    'deploy/audit',
    'deploy/cloud-member.toml',
    'deploy/member.toml',
    'sdk/java',
  ].reduce((bytes, path) => bytes + allocatedBytes(join(modules, 'env-cli', path)), 0);
  const programBytes = allocatedBytes(modules) - manualBytes;
  return { manual: Math.max(0, manualBytes - manualBytesMax), programs: Math.max(0, programBytes - programBytesMax) };
}
