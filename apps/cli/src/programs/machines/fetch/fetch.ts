import { existsSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

import { shellWord } from '@env-cli/support';

import { nextAuthorityName } from '../../../certificates/certificate-folder.ts';
import { certificatesIn } from '../../../certificates/pem.ts';
import { ClusterFolder, type FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError, usageError } from '../../../errors/cli-error.ts';
import { requireFullPackage } from '../../../installation.ts';
import type { Invocation } from '../../../invocation.ts';
import { printMessage } from '../../../output/io.ts';
import { oneLine } from '../../../output/text.ts';
import { writePrivateFile } from '../../../settings/private-file.ts';
import { containsAny, describeAuthority } from '../authorities.ts';
import type { JobFlags } from '../job-options.ts';
import { Job } from '../job.ts';
import { checkedHost } from '../moved-member.ts';
import { writePackage } from '../upgrade/folder-packages.ts';
import { decoded, type Files, isSamePackage, readPackage } from '../wanted-state.ts';
import { type FetchedFiles, fetchedFiles, formerMembers, installedFiles, sampleOf, textsOf } from './fetched-files.ts';
import { type FoundMembers, type InstalledMember, requireInside, searchMembers } from './member-search.ts';

export interface FetchFlags extends JobFlags {
  readonly machines?: readonly string[];
}

/** The directory in the folder with the files that a fetch has replaced. */
const keptFolder = 'before-fetch';
const archivePath = '/run/env-cli-job/package.json.gz';
const archiveBytesMax = 256 * 1024 * 1024;

/** `env-cli cluster fetch FOLDER`. Changes no machine. */
export async function fetchFolder(invocation: Invocation, path: string, flags: FetchFlags): Promise<void> {
  requireFullPackage("'cluster fetch'");
  const folder = ClusterFolder.unchecked(path);
  const existed = existsSync(folder.path);
  const names = existed ? readdirSync(folder.path) : [];
  if (names.length > 0 && !names.some((name) => /^(machines|certs|master-keys|member-\d+|\.(client|edits)\b.*)$/.test(name)))
    throw refusedError(`${folder.path} contains other files. Nothing was changed. Name a new folder`);
  if (flags.machines === undefined && !folder.has('machines'))
    throw usageError(`${folder.path} has no file 'machines'. Name the hosts of the members with --machines`);
  const hosts = flags.machines?.map(checkedHost) ?? folder.members.map(({ host }) => host);
  const job = new Job(invocation, folder, flags);
  try {
    await fetchFrom(job, hosts);
  } finally {
    await job.close();
    if (!existed && existsSync(folder.path) && readdirSync(folder.path).length === 0) rmdirSync(folder.path);
  }
}

async function fetchFrom(job: Job, hosts: readonly string[]): Promise<void> {
  const { folder, flags } = job;
  const { io } = job.invocation;
  const found = await searchMembers(job, hosts, (installed) => {
    requireSameCluster(job, installed);
    const view = folder.with(textsOf(installedFiles(io.env, folder, installed, flags.admin)));
    return view.has(`certs/user-${view.wantedAdmin(flags.admin)}.pem`) ? view : null;
  });
  const { installed, missing } = found;
  const files = await fetchedFiles(io.env, folder, found, flags.admin);
  const packages = [
    ...installed.map((each) => [each, each] as const),
    ...missing.map((each) => [each, sampleOf(installed)] as const),
  ];
  const lacking = packages.filter(([member, source]) => !hasPackage(folder, member, source));
  const lines = [
    ...installed.map(({ id, host }) => `member ${id} on ${host}: read`),
    ...missing.map(
      ({ id, host }) => `member ${id} on ${host}: not found, so it gets the files of member ${sampleOf(installed).id}`,
    ),
    ...changeLines(folder, files),
    ...lacking.map(([{ name }, source]) => `${name}/package: version ${oneLine(source.found.package?.version ?? 'unknown')}`),
  ];
  if (!(await job.confirm(null, lines))) return;

  const archives = new Map<string, Files>();
  for (const [, source] of lacking) if (!archives.has(keyOf(source))) archives.set(keyOf(source), await packageOn(job, source));
  await job.step(`Writing ${folder.path}`);
  const kept = keepCopies(job, files);
  const former = formerMembers(folder, [...installed, ...missing]);
  const texts = textsOf(files);
  for (const [file, bytes] of Object.entries(files)) if (!(file in texts)) writePrivateFile(folder.pathOf(file), bytes!);
  folder.write({
    ...texts,
    ...Object.fromEntries(former.map((name) => [name, null])),
    ...folder.sentStatesEdit(installed.flatMap((member) => member.found.record.digest ?? [])),
    ...job.sshUserEdit(),
  });
  for (const [{ name }, source] of lacking) {
    const archive = archives.get(keyOf(source))!;
    writeFileSync(folder.pathOf(`${name}/install`), archive['deploy/machine/install'] ?? '', { mode: 0o700 });
    writePackage(folder, `${name}/package`, { ...source.found.package!, files: archive });
  }
  job.removeLeftovers();
  for (const line of [`${folder.path} matches the machines. Back it up.`, ...kept, ...tasksOf(job, found)])
    await printMessage(io, line);
}

function requireSameCluster(job: Job, installed: readonly InstalledMember[]): void {
  const { folder } = job;
  const { host, configuration } = installed[0]!;
  const foreign = formerMembers(folder, []).find(
    (name) => folder.has(`${name}/member.toml`) && !folder.read(`${name}/member.toml`).includes(configuration.clusterId),
  );
  if (foreign !== undefined)
    throw refusedError(
      `${host} and ${folder.pathOf(foreign)} belong to different clusters. Nothing was changed. Name another folder or machine`,
    );
  const { marker, sentStates } = folder;
  // An unfinished job has new keys in the folder that no machine has yet.
  if (marker !== null && installed.every(({ found: { record } }) => record.digest === null || sentStates.includes(record.digest)))
    throw new CliError(
      exitCodes.conflict,
      `${folder.path} is not outdated, and has an unfinished job. Run '${job.command(marker.verb, ...marker.words)}'`,
    );
}

/** Equal for members with the same package. */
function keyOf({ found }: InstalledMember): string {
  return JSON.stringify(found.package);
}

function hasPackage(folder: ClusterFolder, { name }: FolderMember, { host, found }: InstalledMember): boolean {
  if (found.package === null) throw refusedError(`${host} has no package in /opt/env-cli. Nothing was changed. Install it again`);
  return (
    folder.has(`${name}/package/dist/lib/main.js`) && isSamePackage(found.package, readPackage(folder.pathOf(`${name}/package`)))
  );
}

async function packageOn(job: Job, { host }: InstalledMember): Promise<Files> {
  await job.step(`Fetching the package from ${host}`);
  const machine = await job.machine(host);
  await machine.call('archivePackage', { path: archivePath });
  const archive = await buffer(machine.download(archivePath));
  await machine.call('remove', { path: archivePath });
  const files = JSON.parse(String(gunzipSync(archive, { maxOutputLength: archiveBytesMax }))) as Record<string, string>;
  for (const path of Object.keys(files)) requireInside(host, path);
  return decoded(files);
}

/** Names files, and never their contents. */
function changeLines(folder: ClusterFolder, files: FetchedFiles): string[] {
  const kindOf = (file: string): string => (files[file] === null ? 'remove' : folder.has(file) ? 'replace' : 'write');
  return ['write', 'replace', 'remove'].flatMap((kind) => {
    const names = Object.keys(files).filter((file) => kindOf(file) === kind);
    return names.length === 0 ? [] : `${kind}: ${oneLine(names.toSorted().join(', '))}`;
  });
}

/** The folder can have the only copy of a key, or an edit that was never sent. Returns a line about the copies. */
function keepCopies({ folder, invocation }: Job, files: FetchedFiles): string[] {
  const directory = `${keptFolder}/${invocation.io.now().toISOString().replaceAll(':', '')}`;
  const replaced = Object.keys(files).filter((file) => folder.has(file));
  for (const file of replaced) writePrivateFile(folder.pathOf(`${directory}/${file}`), folder.bytes(file));
  return replaced.length === 0 ? [] : [`The earlier files are in ${folder.pathOf(directory)}.`];
}

function tasksOf(job: Job, { missing, isConfirmed }: FoundMembers): string[] {
  const { folder } = job;
  const admin = folder.wantedAdmin(job.flags.admin);
  const next = folder.has(`certs/${nextAuthorityName}.pem`) ? folder.read(`certs/${nextAuthorityName}.pem`) : '';
  const unknown = certificatesIn(folder.read('certs/ca.pem'))
    .slice(1)
    .map(String)
    .filter((pem) => !containsAny(next, pem));
  const certify = `env-cli certs user ${shellWord(admin)} --directory ${shellWord(folder.pathOf('certs'))}`;
  const renew = job.command('renew', next === '' ? '--new-ca' : '--retire-old-ca');
  const hasKey = folder.has('certs/ca-key.pem');
  return [
    ...(isConfirmed
      ? []
      : [`Warning: the cluster has not confirmed its members. Check that ${folder.pathOf('machines')} has all of them.`]),
    ...unknown.map(
      (pem) =>
        `Warning: the members also trust ${describeAuthority(pem)}, whose key the folder lacks. If no client needs it, delete it from each file ca.pem.`,
    ),
    ...(folder.has('certs/federation-ca.pem') && !folder.has('certs/federation-ca-key.pem')
      ? [
          'Only the folder of the first region has the key of the CA of the regions. If that key is lost, see "Replace the CA" in docs/security/encryption.md.',
        ]
      : []),
    ...(hasKey
      ? []
      : [`No machine has the key of the CA, or an earlier master key. New certificates need a new CA. Run: ${renew}`]),
    ...(hasKey && !folder.has(`certs/user-${admin}.pem`)
      ? [`The folder lacks the certificate of ${admin}. Run: ${certify}`]
      : []),
    ...missing.map(
      ({ id, host }) =>
        `If ${host} returns, run this command again. Otherwise, later run: ${job.command('replace', String(id), 'HOST')}`,
    ),
  ];
}
