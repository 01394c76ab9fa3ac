import { readFileSync } from 'node:fs';

import { describe, expect, test } from '@jest/globals';

interface LockEntry {
  readonly version?: string;
  readonly resolved?: string;
  readonly link?: boolean;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}
interface Lock {
  readonly packages: Readonly<Record<string, LockEntry>>;
}

/** Searches like Node.js: next to the dependent package, then in each parent directory. */
function isHeld(lock: Lock, name: string, dependent: string): boolean {
  for (let folder = dependent; ; folder = folder.slice(0, Math.max(0, folder.lastIndexOf('node_modules/') - 1))) {
    if (`${folder === '' ? '' : `${folder}/`}node_modules/${name}` in lock.packages) return true;
    if (folder === '') return false;
    if (!folder.includes('node_modules/')) return `node_modules/${name}` in lock.packages;
  }
}

describe.each(['package-lock.json', 'tools/site/package-lock.json'])('%s installs on every machine', (file) => {
  const lock = JSON.parse(readFileSync(file, 'utf8')) as Lock;

  test('the lock file contains no download addresses', () => {
    const addressed = Object.entries(lock.packages).filter(([, entry]) => entry.resolved?.includes('://') === true);
    expect(addressed.map(([path]) => path)).toEqual([]);
  });

  test('the lock file contains the packages of all platforms, as npm ci requires (to fix it, run node tools/setup/complete-lock.mjs)', () => {
    const missing = Object.entries(lock.packages).flatMap(([path, entry]) =>
      Object.keys(entry.optionalDependencies ?? {})
        .filter((name) => !isHeld(lock, name, path))
        .map((name) => `${name} of ${path || 'the root'}`),
    );
    expect(missing).toEqual([]);
  });
});
