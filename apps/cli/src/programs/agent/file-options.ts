import { type ExportFormat, exportFormats, foreignFormatOf, formatByEnding } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { assertDecodable } from '../../consuming/decoded-value.ts';
import { formatNamed } from '../../consuming/served.ts';
import { usageError } from '../../errors/cli-error.ts';
import { type Owner, ownerOf } from './file-owner.ts';
import { type FileTemplate, readTemplate, referencesOf } from './file-template.ts';

export interface FileFlags {
  readonly file?: readonly string[];
  readonly variableFile?: readonly string[];
  readonly decode?: readonly string[];
  readonly template?: readonly string[];
  readonly fileMode?: string;
  readonly fileOwner?: string;
}

export interface FileOptions {
  /** For a template, the first of its environments in alphabetical order. */
  readonly environment: string;
  readonly path: string;
  readonly format: ExportFormat | FileTemplate;
  readonly mode: number;
  /** Null: the owner of the previous file. */
  readonly owner: Owner | null;
}

type NamedFile = Omit<FileOptions, 'mode' | 'owner'>;

export function fileOptionsOf(
  { file = [], variableFile = [], decode = [], template = [], fileMode = '0600', fileOwner }: FileFlags,
  environments: readonly string[],
): readonly FileOptions[] {
  const mode = modeOf(fileMode);
  const owner = fileOwner === undefined ? null : ownerOf(fileOwner);
  const variableFiles = variableFile.map((text) => variableFileOf(text, environments, decode));
  assertDecodable(
    decode,
    variableFiles.flatMap(({ format }) => format.decoded ?? []),
    '--variable-file',
  );
  return [
    ...file.map((text) => fileOf(text, environments)),
    ...variableFiles,
    ...template.map((text) => templateFileOf(text, environments)),
  ].map((each) => ({ ...each, mode, owner }));
}

/** The environments whose values a file contains. */
export function environmentsOf({ environment, format }: FileOptions): readonly string[] {
  return typeof format === 'string' ? [environment] : [...new Set(referencesOf(format).map((each) => each.environment))];
}

function modeOf(text: string): number {
  if (!/^0?[46][046][04]$/.test(text)) throw usageError(`invalid --file-mode '${text}'. Use a mode such as 0600, 0640 or 0444`);
  return Number.parseInt(text, 8);
}

function isFollowed(name: string, environments: readonly string[]): boolean {
  return !name.endsWith('/') && environments.some((each) => (each.endsWith('/') ? name.startsWith(each) : name === each));
}

function onlyOf(environments: readonly string[]): string | undefined {
  return environments.length === 1 && !environments[0]!.endsWith('/') ? environments[0] : undefined;
}

/** `advice` starts the message if the agent does not follow the environment. */
function environmentOf(named: string | undefined, environments: readonly string[], advice: string): string {
  const environment = named ?? onlyOf(environments);
  if (environment !== undefined && isFollowed(environment, environments)) return environment;
  throw usageError(`${advice}, with one of ${environments.map((each) => each.replace(/\/$/, '/NAME')).join(', ')}`);
}

function variableFileOf(
  text: string,
  environments: readonly string[],
  decode: readonly string[],
): NamedFile & { readonly format: FileTemplate } {
  const [, named, variable, path] = /^(?:([^=:]*)=)?([A-Za-z_][\w.-]*):(.+)$/s.exec(text) ?? [];
  if (variable === undefined || path === undefined) throw usageError(`--variable-file ${text}: write NAME:PATH`);
  const environment = environmentOf(named, environments, `--variable-file ${text}: write ENVIRONMENT=NAME:PATH`);
  return {
    environment,
    path,
    format: {
      source: null,
      parts: [{ environment, variable, isUrl: false }],
      ...(decode.includes(variable) && { decoded: variable }),
    },
  };
}

function templateFileOf(text: string, environments: readonly string[]): NamedFile {
  // The template can be on a drive of Windows.
  const [, named, source, path] = /^(?:([^=:]*)=)?((?:[A-Za-z]:[\\/])?[^:]+):(.+)$/s.exec(text) ?? [];
  if (source === undefined || path === undefined) throw usageError(`--template ${text}: write TEMPLATE:PATH`);
  const format = readTemplate(source, named ?? onlyOf(environments), (name) => isFollowed(name, environments));
  const names = referencesOf(format).map(({ environment }) => environment);
  return { environment: names.toSorted()[0]!, path, format };
}

function fileOf(text: string, environments: readonly string[]): NamedFile {
  // A format has at least two letters, and a drive of Windows has one.
  const [, named, formatName, path = ''] = /^(?:([^=]*)=)?(?:([a-z-]{2,}):)?(.*)$/s.exec(text)!;
  const environment = environmentOf(named, environments, `--file ${text}: write ENVIRONMENT=PATH`);
  if (path === '') throw usageError(`--file ${text}: the path is missing`);
  const wanted = formatName ?? formatByEnding(path) ?? foreignFormatOf(path) ?? 'dotenv';
  const format = formatNamed(wanted === 'PS1' ? 'powershell' : wanted);
  if (format !== undefined) return { environment, format, path };
  if (formatName !== undefined) throw usageError(`--file ${text}: the formats are ${exportFormats.join(', ')}`);
  const explicit = shellWord(`${named === undefined ? '' : `${named}=`}dotenv:${path}`);
  throw usageError(
    `--file ${text}: the agent cannot write ${wanted}. Name one of ${exportFormats.join(', ')}, as in --file ${explicit}`,
  );
}
