/** `npm run build`: bundles the programs into `dist` if a source has changed. Only `npm run verify` checks types. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { bundledStamp, bundlePrograms } from './bundle-programs.mjs';
import { filesUnder, once } from '../setup/stamps.mjs';

const sources = ['apps', 'libs', 'tools']
  .flatMap((folder) => filesUnder(folder, ['dist', 'node_modules']))
  .filter((file) => !file.endsWith('.test.ts'));
const inputs = createHash('sha256');
for (const file of ['package.json', 'package-lock.json', 'tsconfig.base.json', ...sources]) {
  inputs.update(`${file}\0`).update(readFileSync(file));
}

try {
  await once(bundledStamp, inputs, bundlePrograms);
} catch (error) {
  // esbuild has already printed its errors.
  if (error.errors === undefined) throw error;
  process.stderr.write('build: the programs could not be bundled. Correct the errors above, then try again\n');
  process.exit(1);
}
