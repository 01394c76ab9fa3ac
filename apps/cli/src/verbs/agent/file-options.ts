import { type ExportFormat, exportFormats, foreignFormatOf, formatByEnding } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { usageError } from '../../errors/cli-error.ts';
import { formatNamed } from './served.ts';

export interface FileFlags {
  readonly file?: readonly string[];
  readonly fileMode?: string;
  readonly fileOwner?: string;
}

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface FileOptions {
  readonly environment: string;
  readonly path: string;
  readonly format: ExportFormat;
  readonly mode: number;
  /** Null: the owner of the previous file. */
  readonly owner: Owner | null;
  /** Set if the ending of the path promises another format. */
  readonly endingWarning: string | null;
}

export function fileOptionsOf(
  { file = [], fileMode = '0600', fileOwner }: FileFlags,
  environments: readonly string[],
): readonly FileOptions[] {
  const mode = modeOf(fileMode);
  const owner = fileOwner === undefined ? null : ownerOf(fileOwner);
  return file.map((text) => ({ ...fileOf(text, environments), mode, owner }));
}

function modeOf(text: string): number {
  if (!/^0?[46][046][04]$/.test(text)) throw usageError(`invalid --file-mode '${text}'. Use a mode such as 0600, 0640 or 0444`);
  return Number.parseInt(text, 8);
}

/** Takes only numbers, because the user can belong to another container. */
function ownerOf(text: string): Owner {
  const [, uid, gid] = /^(\d{1,9}):(\d{1,9})$/.exec(text) ?? [];
  if (uid === undefined)
    throw usageError(`invalid --file-owner '${text}'. Write UID:GID as numbers, such as "$(id -u shop):$(id -g shop)"`);
  return { uid: Number(uid), gid: Number(gid) };
}

function fileOf(text: string, environments: readonly string[]): Omit<FileOptions, 'mode' | 'owner'> {
  // A format has at least two letters, and a drive of Windows has one.
  const [, named, formatName, path = ''] = /^(?:([^=]*)=)?(?:([a-z-]{2,}):)?(.*)$/s.exec(text)!;
  const environment = named ?? (environments.length === 1 ? environments[0] : undefined);
  const isFollowed = (name: string): boolean =>
    environments.some((each) => (each.endsWith('/') ? name.startsWith(each) : name === each));
  if (environment === undefined || environment.endsWith('/') || !isFollowed(environment))
    throw usageError(
      `--file ${text}: write ENVIRONMENT=PATH, with one of ${environments.map((each) => each.replace(/\/$/, '/NAME')).join(', ')}`,
    );
  if (path === '') throw usageError(`--file ${text}: the path is missing`);
  const wanted = formatName ?? formatByEnding(path) ?? foreignFormatOf(path) ?? 'dotenv';
  const format = formatNamed(wanted);
  if (format !== undefined) return { environment, format, path, endingWarning: null };
  if (formatName !== undefined) throw usageError(`--file ${text}: the formats are ${exportFormats.join(', ')}`);
  const explicit = shellWord(`${named === undefined ? '' : `${named}=`}dotenv:${path}`);
  const endingWarning = `the agent cannot write ${wanted}, so this file has the format dotenv. Name one of ${exportFormats.join(', ')}, as in --file ${explicit}`;
  return { environment, format: 'dotenv', path, endingWarning };
}
