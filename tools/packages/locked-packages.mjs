/** The part of package-lock.json that is installed beside the package. Reasons: docs/decisions/0138-locked-packages.md. */
import { readFileSync } from 'node:fs';

/** @typedef {import('../../deploy/machine/dependencies.mjs').LockedPackage} LockedPackage */

/**
 * The dependencies of the package, all of theirs, and Node.js, for all platforms and by name.
 * @returns {Record<string, LockedPackage>}
 */
export function lockedPackages() {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  /** @type {Record<string, LockedPackage>} */
  const found = {};
  /** @type {(name: string, parent: string) => void} */
  const add = (name, parent) => {
    const path = searchPaths(name, parent).find((each) => each in packages);
    if (path === undefined) throw new Error(`package-lock.json does not contain ${name}`);
    const { version, integrity, license, optional, os, cpu, bin, dependencies, optionalDependencies } = packages[path];
    if (integrity === undefined) {
      // tools/setup/complete-lock.mjs adds such entries. Machines and images must not need one.
      if (optional && !/linux-(x64|arm64)/.test(name)) return;
      throw new Error(`package-lock.json has no hash for ${name}. Install it from a registry that has this package`);
    }
    if (found[name]?.version === version) return;
    if (name in found) throw new Error(`package-lock.json has two versions of ${name} for members. Run 'npm dedupe'`);
    found[name] = { version, integrity, license, optional, os: os && [os].flat(), cpu: cpu && [cpu].flat(), bin };
    for (const each of Object.keys({ ...dependencies, ...optionalDependencies })) add(each, path);
  };
  for (const name of Object.keys(packages[''].dependencies)) add(name, '');
  for (const name of Object.keys(packages['apps/server'].optionalDependencies)) add(name, 'apps/server');
  return found;
}

/**
 * The fields of package.json with which npm chooses the locked versions. A package for one platform needs no entry,
 * because its parent names an exact version.
 */
export function pinnedDependencies() {
  /** @type {Record<'dependencies' | 'optionalDependencies', Record<string, string>>} */
  const fields = { dependencies: {}, optionalDependencies: {} };
  for (const [name, { version, optional, os }] of Object.entries(lockedPackages())) {
    if (os === undefined) fields[optional ? 'optionalDependencies' : 'dependencies'][name] = version;
  }
  return fields;
}

/**
 * The folders in which Node.js looks for a dependency of the package in `parent`, the nearest first.
 * @param {string} name
 * @param {string} parent
 */
function searchPaths(name, parent) {
  const parts = parent.split('/');
  return [...parts.map((_, up) => `${parts.slice(0, parts.length - up).join('/')}/node_modules/${name}`), `node_modules/${name}`];
}
