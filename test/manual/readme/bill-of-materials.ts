import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { filesBelow } from './package-size.ts';

/** A package in a bill of materials. */
interface Component {
  /** With its scope. */
  readonly name: string;
  readonly version: string;
  readonly licenses?: readonly unknown[];
  readonly hashes?: readonly { readonly content: string }[];
  readonly properties?: readonly { readonly name: string; readonly value: string }[];
}

export const specOf = ({ name, version }: Component): string => `${name}@${version}`;

/** The bill of the package in `root`. */
export function componentsOf(root: string): Component[] {
  const bill = JSON.parse(readFileSync(join(root, 'dist/sbom.cdx.json'), 'utf8')) as {
    components: (Component & { group?: string })[];
  };
  for (const each of bill.components) if (each.group !== undefined) Object.assign(each, { name: `${each.group}/${each.name}` });
  return bill.components;
}

/** The packages that the bill expects in `node_modules` of a machine. */
export function billedFor(root: string, platform = `${process.platform}-${process.arch}`): Component[] {
  return componentsOf(root).filter(({ properties = [] }) =>
    properties.some(({ name, value }) => name === 'env-cli:installed-on' && ['all', platform].includes(value)),
  );
}

/** The sorted names and versions that `npm install` of the package must choose. It adds no Node.js. */
export function billedForNpm(root: string): string[] {
  return billedFor(root)
    .filter(({ name }) => !name.startsWith('node-linux-'))
    .map(specOf)
    .toSorted();
}

/** The sorted names and versions of the packages below a folder, at any depth and without env-cli. */
export function installedBelow(folder: string): string[] {
  return filesBelow(folder)
    .filter((path) => /\/node_modules\/(@[^/]+\/)?(?!env-cli\/)[^/]+\/package\.json$/.test(path))
    .map((path) => specOf(JSON.parse(readFileSync(path, 'utf8')) as Component))
    .toSorted();
}
