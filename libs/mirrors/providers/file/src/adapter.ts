import type { MessageInitShape } from '@bufbuild/protobuf';
import { TargetError } from '@env-cli/outbox';
import { InvalidTarget, type ProviderAdapter } from '@env-cli/provider-common';
import { FileFormat, type FileTarget, type FileTargetSchema } from '@env-cli/wire';

import { type FolderProblem, openFileTarget, problemOfFileTarget } from './file-provider.ts';
import { fileDefinition, fileTargetOf } from './file-target.ts';
import type { FileFormatName } from './format.ts';

/** The part of a member's configuration that mirrors to files use. */
export interface FileProviderSettings {
  /** Returns why a mirror must not write to a folder of this machine. */
  readonly folderProblem: FolderProblem;
}

const formats = {
  dotenv: FileFormat.DOTENV,
  json: FileFormat.JSON,
  'env-file': FileFormat.ENV_FILE,
} as const satisfies Record<FileFormatName, FileFormat>;

export const fileAdapter: ProviderAdapter<FileTarget, MessageInitShape<typeof FileTargetSchema>, FileProviderSettings> = {
  definitionOf({ directory, format }) {
    const name = formatNameOf(format);
    try {
      return fileDefinition(directory, name);
    } catch (error) {
      if (error instanceof TargetError) throw new InvalidTarget('directory', error.message);
      throw error;
    }
  },
  targetOf(definition) {
    const { directory, format } = fileTargetOf(definition);
    return { directory, format: formats[format] };
  },
  async check(definition, { folderProblem }) {
    const problem = await problemOfFileTarget(definition, folderProblem);
    if (problem !== null) throw new InvalidTarget('directory', problem);
  },
  open: (definition, context, { folderProblem }) => openFileTarget(definition, context, folderProblem),
};

function formatNameOf(format: FileFormat): FileFormatName {
  if (format === FileFormat.UNSPECIFIED) return 'dotenv';
  const name = (Object.keys(formats) as FileFormatName[]).find((each) => formats[each] === format);
  if (name === undefined) {
    throw new InvalidTarget('format', 'must be FILE_FORMAT_DOTENV, FILE_FORMAT_JSON or FILE_FORMAT_ENV_FILE');
  }
  return name;
}
