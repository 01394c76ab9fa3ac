/**
 * Builds the files of the package `env-cli` in `dist`: the programs, their bill of materials and their licences.
 * package.json lists the files of the package. Reasons: docs/decisions/0044-packages.md.
 */
import { renameSync, writeFileSync } from 'node:fs';

import { billOfMaterials, completeBillOfMaterials } from './bill-of-materials.mjs';
import { lockedPackages } from './locked-packages.mjs';
import { bundlePrograms } from '../build/bundle-programs.mjs';
import { licencesOf, packageFoldersOf } from '../build/bundling.mjs';

const { inputs, consoleInputs } = await bundlePrograms([billOfMaterials()]);
const files = {
  'dist/sbom.cdx.json': completeBillOfMaterials(lockedPackages(), packageFoldersOf(consoleInputs)),
  'dist/THIRD-PARTY-LICENSES.txt': licencesOf([...inputs, ...consoleInputs]),
};
for (const [path, text] of Object.entries(files)) {
  // `cluster init` can copy these files at the same time.
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}
