import { dirname, isAbsolute, resolve, sep } from 'node:path';

import type { MirrorDefinition } from '@env-cli/mirroring';
import { InvalidOption, TargetError } from '@env-cli/outbox';

import { type FileFormatName, isFileFormat } from './format.ts';

/** The target of a mirror to files. */
export interface FileTarget {
  /** Absolute and normalised (no `.`, no `..`, no `/` at the end), and not the root of the file system. */
  readonly directory: string;
  readonly format: FileFormatName;
}

/** The parts of a definition that say where a mirror to files writes. */
export type FileDefinition = Pick<MirrorDefinition, 'provider' | 'targetKey' | 'options' | 'layout'>;

/** The name of this provider in definitions. */
export const fileProviderName = 'file';

/** Creates a definition. Throws {@link TargetError} (`refused`) for an invalid directory. */
export function fileDefinition(directory: string, format: FileFormatName): FileDefinition {
  const path = folderOf(directory);
  return {
    provider: fileProviderName,
    // Overlaps are found by the segments between slashes. Windows ignores the case of paths.
    targetKey: `${fileProviderName}${sep === '/' ? path : `/${path.toLowerCase().replaceAll(sep, '/')}`}`,
    options: [
      { key: 'directory', value: path },
      { key: 'format', value: format },
    ],
    layout: 'blob',
  };
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function fileTargetOf({ options, layout }: Pick<MirrorDefinition, 'options' | 'layout'>): FileTarget {
  const valueOf = (key: string) => options.find((option) => option.key === key)?.value;
  const unknown = options.find(({ key }) => key !== 'directory' && key !== 'format');
  if (unknown !== undefined)
    throw refused(`a mirror to files has no option ${unknown.key}: its options are directory and format`);
  if (layout !== 'blob') throw refused('a mirror to files writes one file per environment: its layout must be blob');
  const format = valueOf('format') ?? 'dotenv';
  if (!isFileFormat(format)) throw refused(`a mirror to files writes dotenv, json or env-file, not ${format}`);
  return { directory: folderOf(valueOf('directory') ?? ''), format };
}

function folderOf(directory: string): string {
  if (directory === '') throw new InvalidOption('directory', 'the option directory is missing', 'is missing');
  if (directory.includes('\0')) throw new InvalidOption('directory', 'the directory contains a zero byte');
  if (!isAbsolute(directory))
    throw new InvalidOption(
      'directory',
      `the directory ${directory} is not absolute. Members can have different working directories`,
    );
  const path = resolve(directory);
  if (path === dirname(path))
    throw new InvalidOption('directory', 'the directory is the root of the file system: use a separate directory');
  return path;
}

function refused(message: string): TargetError {
  return new TargetError('refused', message);
}
