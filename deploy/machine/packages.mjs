// The package in /opt/env-cli, and those beside it: `.next` is complete and waits for its turn, and `.previous` allows a rollback.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { hashOf, jsonOf, mustRun, opt, remove, run, textOf } from './system.mjs';

export const nextPackage = `${opt}.next`;
export const previousPackage = `${opt}.previous`;
const unfinished = `${opt}.new`;

/**
 * The version, and the hashes of the program files by path. Null without a package.
 * @param {string} root
 */
export function packageIn(root) {
  const manifest = textOf(`${root}/package.json`);
  if (manifest === null) return null;
  /** @type {Record<string, string>} */
  const hashes = {};
  /** @param {string} directory */
  const visit = (directory) => {
    for (const entry of readdirSync(`${root}/${directory}`, { withFileTypes: true })) {
      const path = `${directory}/${entry.name}`;
      if (entry.isDirectory()) visit(path);
      else if (entry.isFile()) hashes[path] = hashOf(readFileSync(`${root}/${path}`));
    }
  };
  if (existsSync(`${root}/dist`)) visit('dist');
  return { version: JSON.parse(manifest).version, hashes };
}

/**
 * `fill` writes the files of the package into a directory.
 * @param {(root: string) => unknown} fill
 */
export async function stagePackage(fill) {
  remove(unfinished);
  try {
    await fill(unfinished);
    await addDependencies();
    await mustRun('chmod', '-R', 'a+rX,go-w', unfinished);
    await mustRun('sync', '-f', unfinished);
    discard(nextPackage);
    renameSync(unfinished, nextPackage);
  } finally {
    remove(unfinished);
  }
}

/**
 * @param {string} root
 * @param {Record<string, Buffer>} files
 */
export function writeTree(root, files) {
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(`${root}/${path}`), { recursive: true });
    writeFileSync(`${root}/${path}`, bytes);
  }
}

/**
 * A half-deleted package must not look complete.
 * @param {string} root
 */
export function discard(root) {
  remove(`${root}/package.json`);
  remove(root);
}

/** The member gets its own Node.js, because that of a distribution is often too old. */
async function addDependencies() {
  const runtime = `node-linux-${process.arch}`;
  const version = jsonOf(`${unfinished}/dist/package.json`).optionalDependencies[runtime];
  if (version === undefined) throw new Error(`there is no package ${runtime}. Use a machine with x64 or arm64`);
  const manifest = jsonOf(`${unfinished}/package.json`);
  const dependencies = { ...manifest.dependencies, [runtime]: version };
  writeFileSync(`${unfinished}/package.json`, `${JSON.stringify({ ...manifest, dependencies }, null, 2)}\n`);
  // A rollback must not depend on the registry.
  const equal = [opt, previousPackage].find(
    (root) =>
      existsSync(`${root}/node_modules/.bin/node`) &&
      isDeepStrictEqual(jsonOf(`${root}/package.json`)?.dependencies, dependencies),
  );
  if (equal !== undefined) return mustRun('cp', '-al', `${equal}/node_modules`, unfinished);
  const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  const { code, stderr } = await run(['npm', 'install', '--prefix', unfinished, ...flags]);
  if (code === 0) return undefined;
  throw new Error(`npm failed. Check that this machine has npm and reaches its registry, and run the command again.\n${stderr}`);
}
