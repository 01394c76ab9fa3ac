import { isUtf8 } from 'node:buffer';
import { existsSync, readdirSync } from 'node:fs';

import { createAuthority } from '@env-cli/certificates';

import type { ClusterFolder, FolderEdits, FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import { keptKeysFolder, masterKeysIn } from '../../../cluster-folder/master-keys.ts';
import type { Io } from '../../../output/io.ts';
import { isSignedBy } from '../authorities.ts';
import { machinesEdit, movedMemberEdits } from '../moved-member.ts';
import { unsentNames } from '../wanted-state.ts';
import { administratorEdits, authorityEdits } from './fetched-certificates.ts';
import type { FoundMembers, InstalledMember } from './member-search.ts';

/** New contents by path. Unlike `FolderEdits`, it can have a raw master key or another binary file. */
export type FetchedFiles = Readonly<Record<string, Buffer | string | null>>;

const ownNames = ['member.toml', 'member.pem', 'member-key.pem'];

/** A view holds only strings. */
export function textsOf(files: FetchedFiles): FolderEdits {
  return Object.fromEntries(
    Object.entries(files).flatMap(([file, content]) =>
      Buffer.isBuffer(content) ? (isUtf8(content) ? [[file, String(content)]] : []) : [[file, content]],
    ),
  );
}

/** The files of the reached members, and the certificates with which a client can connect to them. */
export function installedFiles(
  env: Io['env'],
  folder: ClusterFolder,
  installed: readonly InstalledMember[],
  admin: string | undefined,
): FetchedFiles {
  const files: Record<string, Buffer | string | null> = { ...machinesEdit(installed) };
  for (const { name, files: found } of installed) {
    for (const file of folder.list(name).filter((each) => each === 'new-cluster' || !unsentNames.test(each)))
      files[`${name}/${file}`] = null;
    for (const [file, bytes] of Object.entries(found)) files[`${name}/${file}`] = bytes;
    Object.assign(files, {
      [`certs/${name}.pem`]: found['member.pem'] ?? null,
      [`certs/${name}-key.pem`]: found['member-key.pem'],
    });
  }
  const view = folder.with(textsOf(files));
  const { name } = sampleOf(installed);
  return { ...files, ...authorityEdits(view, name), ...administratorEdits(env, view, name, view.wantedAdmin(admin)) };
}

/** All files that differ from the folder. */
export async function fetchedFiles(
  env: Io['env'],
  folder: ClusterFolder,
  { installed, missing }: FoundMembers,
  admin: string | undefined,
): Promise<FetchedFiles> {
  const files = { ...installedFiles(env, folder, installed, admin) };
  const view = folder.with(textsOf(files));
  for (const member of missing) Object.assign(files, await standInFiles(view, sampleOf(installed), member));
  const members = [...installed, ...missing].toSorted((a, b) => a.id - b.id);
  for (const name of formerMembers(folder, members))
    for (const file of [...folder.list(name).map((each) => `${name}/${each}`), `certs/${name}.pem`, `certs/${name}-key.pem`])
      files[file] = null;
  Object.assign(
    files,
    machinesEdit(members),
    { 'unfinished-job.json': null },
    !folder.has('machines') && { '.gitignore': '*\n' },
  );
  const changed = Object.entries(files).filter(([file, content]) =>
    content === null ? folder.has(file) : !folder.has(file) || !folder.bytes(file).equals(Buffer.from(content)),
  );
  // Earlier backups need the keys that the machines no longer have.
  const losesKey = changed.some(([file]) => file.endsWith('/master.key') && folder.has(file));
  const keys = losesKey
    ? [...masterKeysIn(folder.path)].map(([id, { line }]) => [`${keptKeysFolder}/${id}.key`, `${line}\n`] as const)
    : [];
  return Object.fromEntries([...changed, ...keys.filter(([file]) => !folder.has(file))]);
}

/** The folders `member-N` of other members than these. */
export function formerMembers({ path }: ClusterFolder, members: readonly FolderMember[]): string[] {
  return (existsSync(path) ? readdirSync(path) : []).filter(
    (name) => /^member-\d+$/.test(name) && !members.some((each) => each.name === name),
  );
}

/** A stopped member can have missed a job. */
export function sampleOf(installed: readonly InstalledMember[]): InstalledMember {
  return installed.find(({ found }) => found.isRunning) ?? installed[0]!;
}

/** `replace` and `restore` need the settings of a lost member. No member trusts the certificate: it only records the hosts. */
async function standInFiles(view: ClusterFolder, sample: InstalledMember, member: FolderMember): Promise<FetchedFiles> {
  const [configuration, certificate] = [`${member.name}/member.toml`, `${member.name}/member.pem`];
  const shared = Object.entries(sample.files).filter(([file]) => !ownNames.includes(file));
  const moved = await movedMemberEdits(view, { from: sample, to: member }, {}, await createAuthority());
  const isKnown = view.has(configuration) && view.read(configuration).includes(member.host);
  const keepsCertificate = isKnown && view.has(certificate) && isSignedBy(view.read(certificate), view.read('certs/ca.pem'));
  const own = Object.entries(moved).filter(([file]) => !(file === configuration ? isKnown : keepsCertificate));
  return Object.fromEntries([...shared.map(([file, bytes]) => [`${member.name}/${file}`, bytes] as const), ...own]);
}
