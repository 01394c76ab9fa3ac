// The package in /opt/env-cli, and those beside it: `.next` is complete and waits for its turn, and `.previous` allows a rollback.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { gzipSync } from 'node:zlib';

import { addDependencies, runtime } from './dependencies.mjs';
import { hashOf, jsonOf, mustRun, opt, remove, textOf } from './system.mjs';

export const nextPackage = `${opt}.next`;
export const previousPackage = `${opt}.previous`;
const unfinished = `${opt}.new`;

/**
 * The version, the installed Node.js, and the hashes of the program files by path. Null without a package.
 * @param {string} root
 */
export function packageIn(root) {
  const manifest = textOf(`${root}/package.json`);
  if (manifest === null) return null;
  const paths = existsSync(`${root}/dist`) ? pathsIn(root, 'dist/') : [];
  const hashes = Object.fromEntries(paths.map((path) => [path, hashOf(readFileSync(`${root}/${path}`))]));
  const node = jsonOf(`${root}/node_modules/${runtime}/package.json`)?.version.replace(/^v/, '');
  return { version: JSON.parse(manifest).version, nodeVersions: node === undefined ? {} : { [process.arch]: node }, hashes };
}

/**
 * Writes the installed package to a file, as `stagePackage` of a session gets it.
 * @param {string} file
 */
export function archivePackage(file) {
  const files = Object.fromEntries(pathsIn(opt, '').map((path) => [path, readFileSync(`${opt}/${path}`, 'base64')]));
  writeFileSync(file, gzipSync(JSON.stringify(files), { level: 1 }));
}

/**
 * The plain files below a prefix, without those that npm has added.
 * @param {string} root
 * @param {string} prefix
 * @returns {string[]}
 */
function pathsIn(root, prefix) {
  return readdirSync(`${root}/${prefix}`, { withFileTypes: true })
    .filter(({ name }) => !['node_modules', 'package-lock.json'].includes(name))
    .flatMap((entry) => {
      if (entry.isDirectory()) return pathsIn(root, `${prefix}${entry.name}/`);
      return entry.isFile() ? [`${prefix}${entry.name}`] : [];
    });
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
