// Installs Node.js and the dependencies into the unpacked package that contains this file. See docs/install/manual-cluster.md.
import { chmodSync, existsSync, symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { addDependencies } from './dependencies.mjs';
import { jsonOf } from './system.mjs';

const root = resolve(fileURLToPath(import.meta.url), '../../..');
const launcher = 'apps/server/bin/env-cli-server.sh';

try {
  if (process.argv.length > 2) throw new Error(`this script takes no arguments. It installs into ${root}`);
  if (existsSync(`${root}/tools`)) throw new Error(`${root} is a clone. Unpack the file of 'npm run pack', and run its script`);
  // The member runs as another user.
  process.umask(0o022);
  await addDependencies(root);
  // npm guarantees this mode only for the commands in package.json.
  chmodSync(`${root}/${launcher}`, 0o755);
  // With this folder on the path, the programs run on their own Node.js, and a member gets its memory settings.
  const commands = { ...jsonOf(`${root}/package.json`).bin, 'env-cli-server': launcher };
  for (const [name, path] of Object.entries(commands)) symlinkSync(`../../${path}`, `${root}/node_modules/.bin/${name}`);
  console.log(`${root}/node_modules has the locked packages.`);
} catch (error) {
  console.error(`install-dependencies: ${/** @type {Error} */ (error).message}`);
  process.exitCode = 1;
}
