// Reads the state of the machine. `MachineState` in the command line describes the result.
import { existsSync, lstatSync, readFileSync, statSync } from 'node:fs';

import { nextPackage, packageIn } from './packages.mjs';
import { isEnabled, isRunning, startedMs } from './service.mjs';
import {
  dataDirOf,
  etc,
  filesIn,
  hashOf,
  installedPath,
  jsonOf,
  opt,
  recordName,
  textOf,
  unitName,
  unitPath,
} from './system.mjs';

/** Version 0.4.0 wrote all files of a member within this time. */
const installationMsMax = 10_000;
const releasedNames = ['member.toml', 'ca.pem', 'member.pem', 'member-key.pem', 'master.key', unitName];

export function installedHashes() {
  const names = [...filesIn(etc), ...(existsSync(unitPath) ? [unitName] : [])];
  return Object.fromEntries(names.map((name) => [name, hashOf(readFileSync(installedPath(name)))]));
}

export async function inspect() {
  const configuration = textOf(`${etc}/member.toml`);
  const nextConfiguration = textOf(`${etc}.next/member.toml`);
  const data = dataDirOf(configuration ?? nextConfiguration ?? 'data_dir = "/var/lib/env-cli"');
  const hashes = installedHashes();
  const sinceMs = (await startedMs()) ?? Infinity;
  return {
    configuration,
    nextConfiguration,
    certificate: certificatesIn('member.pem'),
    authorities: certificatesIn('ca.pem'),
    hashes,
    record: jsonOf(`${etc}/${recordName}`) ?? adoptedRecord(hashes),
    changedSinceStart: Object.keys(hashes).filter((name) => statSync(installedPath(name)).mtimeMs > sinceMs),
    package: packageIn(opt),
    nextPackage: packageIn(nextPackage),
    hasData: existsSync(`${data}/identity`),
    hasPermit: existsSync(`${data}/new-cluster`),
    isRunning: await isRunning(),
    isEnabled: await isEnabled(),
  };
}

/**
 * Leaves out a key in the same file.
 * @param {string} name
 */
function certificatesIn(name) {
  return (textOf(`${etc}/${name}`)?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).join('\n');
}

/** @param {string} path */
function writtenMs(path) {
  return lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
}

/**
 * Version 0.4.0 left no record. It wrote the launcher, then the files, and then enabled the unit. Files of that time are unedited.
 * @param {Record<string, string>} hashes
 */
function adoptedRecord(hashes) {
  const fromMs = writtenMs('/usr/local/bin/env-cli-server');
  const toMs = Math.min(fromMs + installationMsMax, writtenMs(`/etc/systemd/system/multi-user.target.wants/${unitName}`));
  const unedited = Object.entries(hashes).filter(([name]) => {
    const timeMs = writtenMs(installedPath(name));
    return releasedNames.includes(name) && timeMs >= fromMs && timeMs <= toMs;
  });
  return { hashes: Object.fromEntries(unedited), digest: null };
}
