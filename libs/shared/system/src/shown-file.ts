import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { shownPath } from '@env-cli/support';

/** The path of a credential, for an output. It is hidden if no such file exists, and it could be the secret itself. */
export function shownFile(path: string): string {
  return existsSync(path) ? path : shownPath(path);
}

/** Like {@link shownFile}, but also searches the folders of `PATH`. */
export function shownProgram(program: string): string {
  const folders = process.env['PATH']?.split(delimiter) ?? [];
  return folders.some((folder) => existsSync(join(folder, program))) ? program : shownFile(program);
}
