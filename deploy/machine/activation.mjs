// Replaces the files of the member as one set. They change only while the member is stopped, and /etc/env-cli is absent from the first
// change to the last one. After a loss of power, the member therefore finds the old set, the new set, or none.
import { chmodSync, existsSync, lstatSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import { discard, nextPackage, previousPackage } from './packages.mjs';
import {
  dataDirOf,
  etc,
  hashOf,
  installedPath,
  isPublic,
  mustRun,
  opt,
  recordName,
  remove,
  service,
  unitName,
  unitPath,
} from './system.mjs';

const next = `${etc}.next`;
/** The same set after the decision to use it. */
const ready = `${etc}.ready`;
const packageMark = '.with-next-package';

/**
 * Other files in /etc/env-cli stay. `digest` names the state of the folder, or is null.
 * @param {Record<string, Buffer>} files
 * @param {string[]} removed
 * @param {string | null} digest
 */
export async function stageFiles(files, removed, digest) {
  if (existsSync(etc)) {
    remove(next);
    await mustRun('cp', '-a', `${etc}/.`, next);
  } else mkdirSync(next, { recursive: true });
  for (const name of [...removed, packageMark]) remove(`${next}/${name}`);
  for (const [name, bytes] of Object.entries(files)) {
    const path = `${next}/${name}`;
    const isKey = bytes.includes('PRIVATE KEY');
    // An existing file keeps its owner and its mode. The target of a link belongs to the running set.
    if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) remove(path);
    if (isKey && existsSync(path)) chmodSync(path, lstatSync(path).mode & 0o770);
    writeFileSync(path, bytes, { mode: isPublic(name, bytes) ? 0o644 : 0o600 });
  }
  const hashes = Object.fromEntries(Object.entries(files).map(([name, bytes]) => [name, hashOf(bytes)]));
  await writeRecord(next, { hashes, digest });
}

/**
 * @param {string} directory
 * @param {object} record
 */
export function writeRecord(directory, record) {
  return replaceFile(`${directory}/${recordName}`, JSON.stringify(record), 0o600);
}

/**
 * @param {string} configuration
 * @param {string} permit
 */
export async function stagePermit(configuration, permit) {
  const data = dataDirOf(configuration);
  mkdirSync(data, { recursive: true, mode: 0o700 });
  await replaceFile(`${data}/new-cluster`, permit, 0o600);
}

/**
 * @param {string[]} names
 * @param {string} directory
 */
export function keepCopies(names, directory) {
  for (const name of names.filter((each) => existsSync(installedPath(each)))) {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(`${directory}/${name}`, readFileSync(installedPath(name)), { mode: 0o600 });
  }
}

/**
 * Stops the member, and puts the staged files in place.
 * @param {boolean} withNextPackage
 */
export async function activate(withNextPackage) {
  if (withNextPackage) {
    writeFileSync(`${next}/${packageMark}`, '');
    discard(previousPackage);
  }
  if (!existsSync(etc)) writeLaunchers();
  await mustRun('sync', '-f', next);
  if (existsSync(etc) && existsSync(unitPath)) await mustRun('systemctl', 'stop', service);
  renameSync(next, ready);
  await completeActivation();
}

/** Can be repeated from any point. */
export async function completeActivation() {
  if (existsSync(ready)) {
    if (existsSync(etc)) renameSync(etc, `${etc}.replaced`);
    await mustRun('sync', '/etc');
    if (existsSync(`${ready}/${packageMark}`) && existsSync(nextPackage)) {
      if (existsSync(opt)) renameSync(opt, previousPackage);
      renameSync(nextPackage, opt);
      await mustRun('sync', '/opt');
    }
    if (existsSync(`${ready}/${unitName}`)) await replaceFile(unitPath, readFileSync(`${ready}/${unitName}`), 0o644);
    for (const name of [unitName, packageMark]) remove(`${ready}/${name}`);
    renameSync(ready, etc);
    await mustRun('sync', '/etc');
  }
  remove(`${etc}.replaced`);
}

/**
 * @param {string} path
 * @param {Buffer | string} bytes
 * @param {number} mode
 */
async function replaceFile(path, bytes, mode) {
  writeFileSync(`${path}.new`, bytes, { mode });
  await mustRun('sync', `${path}.new`);
  renameSync(`${path}.new`, path);
  await mustRun('sync', dirname(path));
}

function writeLaunchers() {
  for (const [app, name] of Object.entries({ cli: 'env-cli', server: 'env-cli-server' })) {
    const script = `#!/bin/sh\nexec ${opt}/node_modules/.bin/node ${opt}/apps/${app}/bin/${name}.js "$@"\n`;
    remove(`/usr/local/bin/${name}`);
    writeFileSync(`/usr/local/bin/${name}`, script, { mode: 0o755 });
  }
}
