/**
 * npm runs this in three situations, which differ in two variables that npm sets:
 *
 * - After an installation in a clone (no `npm_package_resolved`): tools/setup/setup.mjs notes that the packages are installed.
 * - Before it packs the repository as a dependency from a Git URL (no `npm_package_dev`): the programs of the package are built.
 * - After it linked a clone into another directory, as `npx env-cli` in a clone does: nothing is installed or built.
 */
import { removeGlobalLink } from './global-link.mjs';

const { npm_package_resolved: resolved, npm_package_dev: linked } = process.env;
if (resolved === undefined) {
  process.argv.push('--installed');
  await import('./setup.mjs');
} else if (linked === undefined) {
  removeGlobalLink();
  process.argv.push('package');
  await import('./setup.mjs');
  await import('../packages/bundle-package.mjs');
}
