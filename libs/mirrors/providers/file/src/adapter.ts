import { TargetError } from '@env-cli/outbox';
import { InvalidTarget, type ProviderAdapter } from '@env-cli/provider-common';

import { type FolderProblem, openFileTarget, problemOfFileTarget } from './file-provider.ts';
import { fileDefinition } from './file-target.ts';
import type { FileFormatName } from './format.ts';

/** The part of a member's configuration that mirrors to files use. */
export interface FileProviderSettings {
  /** Returns why a mirror must not write to a folder of this machine. */
  readonly folderProblem: FolderProblem;
}

export const fileAdapter: ProviderAdapter<FileProviderSettings> = {
  isLocal: true,
  definitionOf({ values }) {
    try {
      return fileDefinition(values['directory']!, values['format'] as FileFormatName);
    } catch (error) {
      if (error instanceof TargetError) throw new InvalidTarget('directory', error.message);
      throw error;
    }
  },
  async check(definition, { folderProblem }) {
    const problem = await problemOfFileTarget(definition, folderProblem);
    if (problem !== null) throw new InvalidTarget('directory', problem);
  },
  open: (definition, context, { folderProblem }) => openFileTarget(definition, context, folderProblem),
};
