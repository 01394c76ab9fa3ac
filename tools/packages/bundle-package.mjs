/**
 * Builds the files of the package `env-cli` in `dist`: the programs, their bill of materials and their licences.
 * package.json lists the files of the package. Reasons: docs/decisions/0044-packages.md.
 */
import { readFileSync, writeFileSync } from 'node:fs';

import { billOfMaterials, completeBillOfMaterials } from './bill-of-materials.mjs';
import { bundlePrograms } from '../build/bundle-programs.mjs';
import { licencesOf, packageFoldersOf } from '../build/bundling.mjs';

const { inputs, consoleInputs } = await bundlePrograms([billOfMaterials()]);
completeBillOfMaterials(
  'dist/sbom.cdx.json',
  JSON.parse(readFileSync('package.json', 'utf8')).dependencies,
  packageFoldersOf(consoleInputs),
);
writeFileSync('dist/THIRD-PARTY-LICENSES.txt', licencesOf([...inputs, ...consoleInputs]));
