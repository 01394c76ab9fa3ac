// Installs the packages that a member needs beside its programs. Reasons: docs/decisions/0138-locked-packages.md.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';

import { jsonOf, mustRun, remove, run } from './system.mjs';

/**
 * An entry of `lockedPackages` in dist/package.json. The fields are those of package-lock.json.
 * @typedef {Record<'version' | 'integrity' | 'license', string>
 *   & { optional?: boolean, os?: string[], cpu?: string[], bin?: Record<string, string> }} LockedPackage
 * @typedef {[name: string, entry: LockedPackage][]} Wanted
 */

/** The member gets its own Node.js, because that of a distribution is often too old. */
export const runtime = `node-${process.platform}-${process.arch}`;

/**
 * Gives the package in `root` its folder `node_modules`. If one of the packages in `others` has the same dependencies, they are
 * linked from there, because a rollback must not depend on the registry.
 * @param {string} root
 * @param {string[]} others
 */
export async function addDependencies(root, others = []) {
  const { lockedPackages, optionalDependencies } = jsonOf(`${root}/dist/package.json`);
  if (!(runtime in optionalDependencies)) throw new Error(`there is no package ${runtime}. Use Linux on x64 or arm64`);
  const complete = others.filter((other) => existsSync(`${other}/node_modules/.bin/node`));
  if (lockedPackages === undefined) return addUnlocked(root, optionalDependencies[runtime], complete);
  const wanted = Object.entries(lockedPackages).filter(
    ([, { os, cpu }]) => (os?.includes(process.platform) ?? true) && (cpu?.includes(process.arch) ?? true),
  );
  const equal = complete.find((other) => hasExactly(other, wanted));
  return equal === undefined ? installLocked(root, wanted) : mustRun('cp', '-al', `${equal}/node_modules`, root);
}

/**
 * Works in a separate folder, because `npm ci` deletes the installed packages before it checks the new ones.
 * @param {string} root
 * @param {Wanted} wanted
 */
async function installLocked(root, wanted) {
  // npm rejects the lock file if its path contains a symbolic link, such as /opt on some systems.
  const work = `${realpathSync(root)}/.dependencies`;
  // No entry is optional: npm would omit an optional package with a wrong hash, and report success.
  const manifest = { dependencies: Object.fromEntries(wanted.map(([name, { version }]) => [name, version])) };
  const entries = wanted.map(([name, { version, integrity, bin }]) => [`node_modules/${name}`, { version, integrity, bin }]);
  const lock = { lockfileVersion: 3, packages: { '': manifest, ...Object.fromEntries(entries) } };
  try {
    mkdirSync(work, { recursive: true });
    writeFileSync(`${work}/package.json`, JSON.stringify(manifest));
    writeFileSync(`${work}/package-lock.json`, JSON.stringify(lock));
    await npm('ci', work, wanted);
    if (!hasExactly(work, wanted))
      throw new Error('npm did not install the locked packages. Check its configuration, and run the command again');
    // An upgrade must fail here, and not after it has stopped the member.
    const { stderr } = spawnSync(`${work}/node_modules/.bin/node`, ['--version'], { encoding: 'utf8' });
    if (/libatomic/.test(stderr))
      throw new Error(
        'Node.js needs libatomic. Install the package libatomic1 or libatomic on this machine, and run the command again',
      );
    remove(`${root}/node_modules`);
    renameSync(`${work}/node_modules`, `${root}/node_modules`);
  } finally {
    remove(work);
  }
}

/**
 * Compares with the hashes that npm recorded at its last change of `node_modules`.
 * @param {string} root
 * @param {Wanted} wanted
 */
function hasExactly(root, wanted) {
  const installed = Object.values(jsonOf(`${root}/node_modules/.package-lock.json`)?.packages ?? {});
  return isDeepStrictEqual(
    new Set(installed.map(({ integrity }) => integrity)),
    new Set(wanted.map(([, { integrity }]) => integrity)),
  );
}

/**
 * Packages up to version 0.5.0 name only the versions of their direct dependencies and of Node.js.
 * @param {string} root
 * @param {string} runtimeVersion
 * @param {string[]} others
 */
function addUnlocked(root, runtimeVersion, others) {
  const manifest = jsonOf(`${root}/package.json`);
  const dependencies = { ...manifest.dependencies, [runtime]: runtimeVersion };
  writeFileSync(`${root}/package.json`, `${JSON.stringify({ ...manifest, dependencies }, null, 2)}\n`);
  const equal = others.find((other) =>
    Object.keys(dependencies).every(
      (name) => jsonOf(`${other}/node_modules/${name}/package.json`)?.version === dependencies[name],
    ),
  );
  return equal === undefined ? npm('install', root, []) : mustRun('cp', '-al', `${equal}/node_modules`, root);
}

/**
 * @param {'ci' | 'install'} verb
 * @param {string} folder
 * @param {Wanted} wanted
 */
async function npm(verb, folder, wanted) {
  const flags = ['--ignore-scripts', '--bin-links', '--no-audit', '--no-fund', '--loglevel=error'];
  const { code, stderr } = await run(['npm', verb, '--prefix', folder, ...flags]);
  if (code === 0) return;
  const altered = stderr.includes('EINTEGRITY') && wanted.find(([, { integrity }]) => stderr.includes(integrity));
  throw new Error(
    altered
      ? `the package ${altered[0]}@${altered[1].version} does not have the hash in dist/package.json (EINTEGRITY). Nothing was installed. ` +
          'Check the npm registry and the proxy of this machine, and run the command again'
      : `npm failed. Check that this machine has npm and reaches its registry, and run the command again.\n${stderr}`,
  );
}
