import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';

import type { Credential } from '@env-cli/certificates';
import { decodeUserFile, notTextProblem, shellWord } from '@env-cli/support';
import { syncDirectory } from '@env-cli/system';

import { CliError, refusedError, usageError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';
import { writePrivateFile } from '../settings/private-file.ts';
import { type MemberConfiguration, parseConfiguration } from './member-configuration.ts';

export interface FolderMember {
  readonly id: number;
  /** Its folder, such as `member-2`. */
  readonly name: string;
  readonly host: string;
}

/** New contents by path, such as `member-1/ca.pem`. Null deletes a file or a folder. */
export type FolderEdits = Readonly<Record<string, string | null>>;

/** A job that has begun and not ended. */
export interface JobMarker {
  /** Such as `renew`. */
  readonly verb: string;
  /** The words after the folder in the command that continues the job. */
  readonly words: readonly string[];
  readonly data?: Readonly<Record<string, string>>;
}

const markerFile = 'unfinished-job.json';
const requiredFiles = ['machines', 'certs/ca.pem'];
/** Has the digest of each state that the folder has sent. A machine with another digest got it from another copy of the folder. */
const historyFile = 'sent-states';
const historyLinesMax = 1000;
/** Has the last `--ssh-user`. */
export const sshUserFile = 'ssh-user';
/** Exists while `write` runs. */
export const journalFile = '.edits.json';

/** The edit that begins a job, or ends it (null). */
export function markerEdit(marker: JobMarker | null): FolderEdits {
  return { [markerFile]: marker === null ? null : `${JSON.stringify(marker)}\n` };
}

/** The folder can be on a network share, which cannot sync a directory. */
function syncNames(directory: string): void {
  try {
    syncDirectory(directory);
  } catch (error) {
    if (!['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** The folder of `cluster init`: the wanted state of the machines. It caches nothing. Paths in it use `/` on all systems. */
export class ClusterFolder {
  readonly path: string;
  readonly #planned: FolderEdits;

  private constructor(path: string, planned: FolderEdits) {
    this.path = path;
    this.#planned = planned;
  }

  static isAt(path: string): boolean {
    return requiredFiles.every((file) => existsSync(resolve(path, file)));
  }

  /** The folder can be incomplete or absent. Completes an interrupted `write`. */
  static unchecked(path: string): ClusterFolder {
    const folder = new ClusterFolder(resolve(path), {});
    if (folder.has(journalFile)) folder.#complete(folder.#readJson(journalFile) as FolderEdits);
    return folder;
  }

  /** Refuses other folders. */
  static open(path: string): ClusterFolder {
    const folder = ClusterFolder.unchecked(path);
    const missing = requiredFiles.find((file) => !folder.has(file));
    const problem = existsSync(folder.path) ? `has no file '${missing}'` : 'does not exist';
    if (missing !== undefined)
      throw refusedError(
        `${folder.path} ${problem}. Name the folder that 'env-cli cluster init' wrote. If it is lost, run 'env-cli cluster fetch ${shellWord(path)} --machines HOSTS'`,
      );
    return folder;
  }

  /** A view of the folder as it would be after these edits. */
  with(edits: FolderEdits): ClusterFolder {
    return new ClusterFolder(this.path, { ...this.#planned, ...edits });
  }

  /** Makes all edits or none, also if the process is killed. */
  write(edits: FolderEdits): void {
    writePrivateFile(this.pathOf(journalFile), JSON.stringify(edits));
    syncNames(this.path);
    this.#complete(edits);
  }

  pathOf(file: string): string {
    return join(this.path, file);
  }

  has(file: string): boolean {
    const planned = this.#planned[file];
    return planned === undefined ? existsSync(this.pathOf(file)) : planned !== null;
  }

  bytes(file: string): Buffer {
    const planned = this.#planned[file];
    const limit = file === journalFile ? inputLimits.settings : inputLimits.clusterFile;
    try {
      return typeof planned === 'string' ? Buffer.from(planned) : readFileWithin(this.pathOf(file), limit);
    } catch (error) {
      if (error instanceof CliError) throw error;
      const { code } = error as NodeJS.ErrnoException;
      throw refusedError(`cannot read ${this.pathOf(file)} (${code}). Restore the file, or use a complete copy of the folder`);
    }
  }

  /** Without a byte order mark, and with LF as the line end. */
  read(file: string): string {
    const text = decodeUserFile(this.bytes(file));
    if (text === null) throw refusedError(`${this.pathOf(file)}: ${notTextProblem}`);
    return text.replaceAll('\r\n', '\n');
  }

  /** The sorted names of the plain files in a directory. */
  list(directory: string): readonly string[] {
    const path = this.pathOf(directory);
    const stored = (existsSync(path) ? readdirSync(path) : []).filter(
      (name) => statSync(join(path, name), { throwIfNoEntry: false })?.isFile() === true,
    );
    const planned = Object.keys(this.#planned).filter((file) => posix.dirname(file) === directory);
    const names = new Set([...stored, ...planned.map((file) => posix.basename(file))]);
    return [...names].filter((name) => this.has(`${directory}/${name}`)).toSorted();
  }

  /** The lines of the file `machines`. Never empty. */
  get members(): readonly FolderMember[] {
    const members: FolderMember[] = [];
    for (const [at, line] of this.read('machines').trimEnd().split('\n').entries()) {
      const [, name, id, host] = /^(member-([1-9]\d*))\s+([\w:][\w.:-]*)$/.exec(line.trim()) ?? [];
      if (name === undefined || host === undefined || members.some((other) => other.name === name || other.host === host))
        throw refusedError(
          `${this.pathOf('machines')}, line ${at + 1}: write a folder and its host, such as 'member-1 10.0.0.1', and name each only once`,
        );
      members.push({ id: Number(id), name, host });
    }
    return members;
  }

  get clusterId(): string {
    return this.configurationOf(this.members[0]!).clusterId;
  }

  get marker(): JobMarker | null {
    return this.has(markerFile) ? (this.#readJson(markerFile) as JobMarker) : null;
  }

  get sentStates(): readonly string[] {
    return this.has(historyFile) ? this.read(historyFile).trim().split('\n') : [];
  }

  /** Empty if the folder knows all these digests. */
  sentStatesEdit(digests: readonly string[]): FolderEdits {
    const known = this.sentStates;
    const added = digests.filter((digest) => !known.includes(digest));
    return added.length === 0 ? {} : { [historyFile]: `${[...known, ...added].slice(-historyLinesMax).join('\n')}\n` };
  }

  /** Whether other users have a right to a key file, as after a clone from Git. */
  get hasOpenKeys(): boolean {
    if (process.platform === 'win32') return false;
    const directories = readdirSync(this.path, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    return directories
      .filter(({ name }) => /^(certs|master-keys|member-\d+)$/.test(name))
      .flatMap(({ name }) => this.list(name).map((file) => `${name}/${file}`))
      .some((file) => /(-key\.pem|\.key)$/.test(file) && (statSync(this.pathOf(file)).mode & 0o077) !== 0);
  }

  configurationOf({ name }: FolderMember): MemberConfiguration {
    return parseConfiguration(this.read(`${name}/member.toml`), this.pathOf(`${name}/member.toml`));
  }

  /** The user of `--admin`, or the first administrator. */
  adminName(flag: string | undefined): string {
    const name = this.wantedAdmin(flag);
    if (this.has(`certs/user-${name}.pem`)) return name;
    const renew = this.has('certs/ca-key.pem') ? '' : `, or run 'env-cli cluster renew ${shellWord(this.path)} --new-ca'`;
    throw usageError(`set --admin to an administrator who has a certificate user-NAME.pem in ${this.pathOf('certs')}${renew}`);
  }

  /** Like `adminName`, but the folder can lack the certificate. */
  wantedAdmin(flag: string | undefined): string {
    const name = flag ?? this.configurationOf(this.members[0]!).options.get('security.first_admin');
    if (typeof name === 'string' && !/[/\\]/.test(name)) return name;
    throw usageError(`set --admin to an administrator who has a certificate user-NAME.pem in ${this.pathOf('certs')}`);
  }

  /** From the directory `certs`, such as `ca` or `user-alice`. */
  credential(name: string): Credential {
    return { certificate: this.read(`certs/${name}.pem`), key: this.read(`certs/${name}-key.pem`) };
  }

  #readJson(file: string): unknown {
    const text = this.read(file);
    try {
      return JSON.parse(text);
    } catch {
      throw refusedError(`${this.pathOf(file)} is damaged. Restore it from a copy of the folder`);
    }
  }

  #complete(edits: FolderEdits): void {
    for (const [file, text] of Object.entries(edits)) {
      const path = this.pathOf(file);
      if (text === null) rmSync(path, { recursive: true, force: true });
      else writePrivateFile(path, text);
      if (existsSync(dirname(path))) syncNames(dirname(path));
    }
    rmSync(this.pathOf(journalFile), { force: true });
    syncNames(this.path);
  }
}
