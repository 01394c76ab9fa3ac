// The package in /opt/env-cli, and those beside it: `.next` is complete and waits for its turn, and `.previous` allows a rollback.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import { addDependencies } from './dependencies.mjs';
import { hashOf, mustRun, opt, remove, textOf } from './system.mjs';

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
    await addDependencies(unfinished, [previousPackage, opt]);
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
