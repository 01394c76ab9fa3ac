/** Writes the bill of materials of a bundle, with the packages that npm installs beside it. */
import { readFileSync, writeFileSync } from 'node:fs';

import { cyclonedxEsbuildPlugin } from '@cyclonedx/cyclonedx-esbuild';

/** A plugin of esbuild that writes `sbom.cdx.json` beside the folder of the bundle. */
export function billOfMaterials() {
  return cyclonedxEsbuildPlugin({ outputFile: '../sbom.cdx.json', outputReproducible: true, logLevel: 'silent' });
}

/** Adds the dependencies of package.json, theirs, and those of the console to a bill of materials in the format CycloneDX. Adds licences that are missing there. */
export function completeBillOfMaterials(path, dependencies, consoleFolders = []) {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const bill = JSON.parse(readFileSync(path, 'utf8'));
  removeGeneratedModules(bill);
  for (const component of bill.components) {
    // Packages of Azure have a second manifest next to their code, without a licence.
    const name = component.group === undefined ? component.name : `${component.group}/${component.name}`;
    component.licenses ??= [{ license: { id: packages[`node_modules/${name}`].license } }];
    // The libraries of this repository have no version of their own.
    if (component.version === undefined && component.group === '@env-cli') {
      component.version = packages[''].version;
      component.purl += `@${component.version}`;
    }
  }
  const found = new Set();
  const add = (name, scope) => {
    const entry = packages[`node_modules/${name}`];
    if (entry === undefined) throw new Error(`package-lock.json does not contain ${name}`);
    // A package without a hash belongs to a platform whose packages the registry did not have when the lock file was written.
    if (found.has(name) || entry.integrity === undefined) return;
    found.add(name);
    bill.components.push(componentOf(name, entry, scope));
    for (const one of Object.keys(entry.dependencies ?? {})) add(one, scope);
    for (const one of Object.keys(entry.optionalDependencies ?? {})) add(one, 'optional');
  };
  for (const name of Object.keys(dependencies)) add(name, 'required');
  for (const folder of consoleFolders) {
    const added = componentOf(folder.split('node_modules/').at(-1), packages[folder], 'required');
    const isListed = bill.components.some((other) => ['group', 'name', 'version'].every((key) => other[key] === added[key]));
    if (!isListed) bill.components.push(added);
  }
  // Without indentation, because programs read the file and it counts towards the size of the package.
  writeFileSync(path, `${JSON.stringify(bill)}\n`);
}

const isGenerated = (ref) => ref.startsWith('VirtualComponent ');

/** The modules that tools/build/bundle-imports.mjs generates are no packages. What depends on one depends on the package behind it. */
function removeGeneratedModules(bill) {
  const behind = (ref) => (isGenerated(ref) ? (bill.dependencies.find((each) => each.ref === ref)?.dependsOn ?? []) : [ref]);
  bill.components = bill.components.filter((component) => !isGenerated(component['bom-ref']));
  bill.dependencies = bill.dependencies
    .filter(({ ref }) => !isGenerated(ref))
    .map(({ ref, dependsOn = [] }) => ({
      ref,
      dependsOn: [...new Set(dependsOn.flatMap(behind))].filter((each) => each !== ref),
    }));
}

function componentOf(name, { version, license, integrity }, scope) {
  const [group, own] = name.startsWith('@') ? name.split('/') : [undefined, name];
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return {
    type: 'library',
    ...(group === undefined ? {} : { group }),
    name: own,
    version,
    'bom-ref': purl,
    scope,
    hashes: [{ alg: 'SHA-512', content: Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex') }],
    licenses: [{ license: { id: license } }],
    purl,
  };
}
