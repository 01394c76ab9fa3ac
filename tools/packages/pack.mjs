/**
 * Makes the full and the slim package in `dist`, and prints their paths. With a path as argument, they go into that directory
 * instead. `npm run pack` makes the package of the SDK as well.
 *
 * The full package contains the files that package.json lists, as an installation from a Git URL does. The manifests contain only
 * the fields that users need, because npm would report the script `prepare` as blocked.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { bundleSlim } from './bundle-slim.mjs';
import { pinnedDependencies } from './locked-packages.mjs';
import { packFolder, run } from './npm-pack.mjs';

const target = resolve(process.argv[2] ?? 'dist');
const { name, version, description, keywords, license, type, engines, bin, files } = JSON.parse(
  readFileSync('package.json', 'utf8'),
);

/** Both packages have the same name, so that one replaces the other. npm refuses a second package with the same command. */
async function pack({ fileName, fields, copied, addFiles }) {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-pack-'));
  try {
    for (const path of [...copied, 'README.md', 'LICENSE']) cpSync(path, join(folder, path), { recursive: true });
    await addFiles?.(folder);
    const manifest = { name, version, keywords, license, type, engines, ...fields };
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    process.stdout.write(`${packFolder(folder, target, fileName)}\n`);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

run(process.execPath, ['tools/packages/bundle-package.mjs']);
mkdirSync(target, { recursive: true });
await pack({ fileName: `${name}-${version}.tgz`, fields: { description, bin, files, ...pinnedDependencies() }, copied: files });
await pack({
  fileName: `${name}-slim-${version}.tgz`,
  fields: { description: 'Only the command line of the configuration service env-cli', bin: { [name]: bin[name] } },
  copied: ['apps/cli/bin'],
  addFiles: bundleSlim,
});
