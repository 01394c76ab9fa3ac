import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { refusedError } from '../../../errors/cli-error.ts';
import { installationRoot, requireFullPackage } from '../../../installation.ts';

/** The package `env-cli` that this program runs from. A built clone has the same files. */
export class OwnPackage {
  readonly #root: string;

  /** Throws if the program runs from something else, such as a clone without a build. */
  constructor() {
    requireFullPackage('the set-up of a cluster');
    const root = installationRoot();
    if (!['dist/lib/main.js', 'deploy/machine'].every((path) => existsSync(join(root, path))))
      throw refusedError(
        "this installation has no package for the machines. Install the package env-cli, or run 'npm run build' in a clone",
      );
    this.#root = root;
  }

  read(path: string): string {
    return readFileSync(join(this.#root, path), 'utf8');
  }

  /** Leaves out the dependencies, which differ between platforms, and the tools and scripts of a clone. */
  copyTo(folder: string): void {
    const manifest = JSON.parse(this.read('package.json')) as Record<string, unknown> & { readonly files: readonly string[] };
    const { name, version, license, type, bin, files, dependencies } = manifest;
    // A clone has the bill of materials only after `npm run pack`.
    const present = [...files, 'README.md', 'LICENSE'].filter((path) => existsSync(join(this.#root, path)));
    for (const path of present) cpSync(join(this.#root, path), join(folder, path), { recursive: true });
    writeFileSync(
      join(folder, 'package.json'),
      `${JSON.stringify({ name, version, license, type, bin, files, dependencies }, null, 2)}\n`,
    );
  }
}
