import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { ClusterFolder, FolderMember } from '../../cluster-folder/cluster-folder.ts';
import { checkVariables, type MemberConfiguration, unitName } from '../../cluster-folder/member-configuration.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { inputLimits } from '../../formats/bounded-input.ts';

/** SHA-256 by file name. */
export type Hashes = Readonly<Record<string, string>>;
export type Files = Readonly<Record<string, Buffer>>;

export interface PackageFacts {
  readonly version: string;
  /** By architecture, such as `x64`. A machine reports only the Node.js that it has installed. */
  readonly nodeVersions: Readonly<Record<string, string>>;
  /** Of the programs. */
  readonly hashes: Hashes;
}

export interface Package extends PackageFacts {
  readonly files: Files;
}

/** The contents of the folder for one machine. */
export interface WantedState {
  readonly member: FolderMember;
  readonly configuration: MemberConfiguration;
  readonly files: Files;
  readonly hashes: Hashes;
  readonly package: Package;
  /** Names the files and the package together. */
  readonly digest: string;
  readonly hasPermit: boolean;
}

const requiredNames = ['member.toml', 'ca.pem', 'member.pem', 'member-key.pem', unitName];
/** Also the leftovers of editors, of file managers and of an interrupted write. */
export const unsentNames = /^(install|new-cluster|Thumbs\.db|desktop\.ini)$|^[.#]|(~|\.(bak|orig|swp|\d{2,}))$/;
export const fileBytesMax = inputLimits.clusterFile.bytesMax;

function hashOf(content: Buffer | string): string {
  return createHash('sha256').update(content).digest('hex');
}

function hashesOf(files: readonly (readonly [string, Buffer])[]): Hashes {
  return Object.fromEntries(files.map(([name, bytes]) => [name, hashOf(bytes)]));
}

export function encoded(files: Files): Record<string, string> {
  return Object.fromEntries(Object.entries(files).map(([name, bytes]) => [name, bytes.toString('base64')]));
}

export function decoded(files: Readonly<Record<string, string>>): Files {
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text, 'base64')]));
}

function nodeVersionsIn(files: Files): PackageFacts['nodeVersions'] {
  const { optionalDependencies = {}, lockedPackages = {} } = JSON.parse(String(files['dist/package.json'] ?? '{}')) as {
    readonly optionalDependencies?: Record<string, string>;
    readonly lockedPackages?: Record<string, { readonly version: string }>;
  };
  const prefix = 'node-linux-';
  // Machines install the locked version. Packages up to version 0.5.0 have none.
  return Object.fromEntries(
    Object.entries(optionalDependencies)
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, version]) => [name.slice(prefix.length), lockedPackages[name]?.version ?? version]),
  );
}

export function readPackage(root: string): Package {
  const pathsIn = (prefix: string): string[] =>
    readdirSync(join(root, prefix), { withFileTypes: true })
      .filter(({ name }) => !name.startsWith('.') && name !== 'node_modules')
      .flatMap((entry) => (entry.isDirectory() ? pathsIn(`${prefix}${entry.name}/`) : `${prefix}${entry.name}`));
  try {
    const paths = new Set([...pathsIn(''), 'package.json', 'dist/lib/main.js', `deploy/${unitName}`]);
    const entries = [...paths].toSorted().map((path) => [path, readFileSync(join(root, path))] as const);
    const files = Object.fromEntries(entries);
    const { version } = JSON.parse(String(files['package.json'])) as PackageFacts;
    const hashes = hashesOf(entries.filter(([path]) => /^dist\/(lib\/|console\/|package\.json)/.test(path)));
    return { version, nodeVersions: nodeVersionsIn(files), files, hashes };
  } catch (error) {
    throw refusedError(`cannot read the package in ${root} (${(error as Error).message}). Use a complete copy of the folder`);
  }
}

/** A member that exists only in a view of the folder gets the package of another member. */
export function packagePathOf(folder: ClusterFolder, { name }: FolderMember): string {
  const names = [name, ...readdirSync(folder.path).filter((each) => /^member-\d+$/.test(each))];
  return folder.pathOf(`${names.find((each) => folder.has(`${each}/package/package.json`)) ?? name}/package`);
}

/** A manual upgrade leaves files of the earlier version, which do not count. */
export function isSamePackage(found: PackageFacts | null, wanted: PackageFacts): boolean {
  return found?.version === wanted.version && Object.entries(wanted.hashes).every(([path, hash]) => found.hashes[path] === hash);
}

export function wantedStateOf(folder: ClusterFolder, member: FolderMember, wantedPackage: Package): WantedState {
  const configuration = folder.configurationOf(member);
  if (configuration.memberId !== member.id || configuration.clusterId !== folder.clusterId)
    throw refusedError(
      `${folder.pathOf(`${member.name}/member.toml`)} must have the member_id ${member.id} and the cluster_id of the other members. Revert the edit`,
    );
  const names = new Set([...requiredNames, ...folder.list(member.name).filter((name) => !unsentNames.test(name))]);
  const entries = [...names].toSorted().map((name) => {
    const path = `${member.name}/${name}`;
    const bytes = /\.(toml|service|env)$/.test(name) ? Buffer.from(folder.read(path)) : folder.bytes(path);
    if (name === 'member.env') checkVariables(String(bytes), folder.pathOf(path));
    return [name, bytes] as const;
  });
  const hashes = hashesOf(entries);
  return {
    member,
    configuration,
    files: Object.fromEntries(entries),
    hashes,
    package: wantedPackage,
    digest: hashOf(JSON.stringify([hashes, wantedPackage.hashes])),
    hasPermit: folder.has(`${member.name}/new-cluster`),
  };
}
