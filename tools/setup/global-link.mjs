/**
 * Makes `npm install --global <Git URL>` work before npm 12. Those versions pass `--global` on to the installation in their
 * temporary clone, which replaces the folder of the package with a link to that clone (https://github.com/npm/cli/issues/3692).
 * npm would then unpack the package through the link, and delete it together with the clone.
 *
 * The link also destroys the dependencies that npm has already unpacked, so package.json lists them in `bundleDependencies`.
 */
import { existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Replaces that link with an empty folder. A link to any other clone stays, because the user has made it. */
export function removeGlobalLink() {
  const { npm_config_global_prefix: prefix, npm_package_name: name } = process.env;
  const clone = realpathSync('.');
  if (prefix === undefined || !basename(clone).startsWith('git-clone')) return;
  const folder = join(prefix, process.platform === 'win32' ? '' : 'lib', 'node_modules', name);
  if (!existsSync(folder) || realpathSync(folder) !== clone) return;
  unlinkSync(folder);
  mkdirSync(folder);
}
