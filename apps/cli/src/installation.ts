import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { refusedError } from './errors/cli-error.ts';
import { softwareVersion } from './version.ts';

/** The folder that this program runs from: a package, a clone, or /opt/env-cli in the image. */
export function installationRoot(): string {
  let root = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(root, 'apps/cli/bin')) && root !== dirname(root)) root = dirname(root);
  return root;
}

/** Throws in the slim package, which contains no member. A verb that calls it must be among `verbsOfModules` of bin/env-cli.js. */
export function requireFullPackage(purpose: string): void {
  if (existsSync(join(installationRoot(), 'apps/server/bin'))) return;
  throw refusedError(
    `${purpose} needs the full package, and this installation has only the command line. Install ${fullPackageFile()} in its place`,
  );
}

/** The text of `env-cli help manual`. */
export function manualHelp(): string {
  const folder = join(installationRoot(), 'docs');
  const place = existsSync(folder)
    ? `Their links to source code and to files for platforms work only in the repository.\nThe pages are in this folder, and its README.md lists them:\n  ${folder}`
    : `This installation does not contain them.\nThey are in the folder docs of the repository, and of the full package ${fullPackageFile()}.`;
  return `Messages refer to pages of the manual, such as docs/security/encryption.md.\n${place}\n`;
}

function fullPackageFile(): string {
  return `env-cli-${softwareVersion()}.tgz`;
}
