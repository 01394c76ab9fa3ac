import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, relative, resolve } from 'node:path';

/** Code that names a page or the manual, or that copies or packs the whole working tree. */
const pageAccess =
  /\bmd\b|\bdocs\b|\bls-files\b|\bgit\W+(add|clone)\b|\bnpm\W+(run\W+)?(pack|release)(?![:\w])|\bcluster\W+init\b/;
const commentLine = /^\s*(\/\/|\/?\*|# ).*/gm;
/** The messages of the programs name pages too. These files count only if they use `node:fs` and have a string that is the path of a page. */
const programSource = /^(apps|libs)\/(?!.*(testing|\.test\.))/;
const pagePath = /['"`][^\s'"`]*\.md['"`]/;
/** The whole command line imports this file, but only `cluster init` copies the pages with it. */
const packageCopier = 'apps/cli/src/programs/machines/init/own-package.ts';
const scanned = new Map<string, { readonly hasAccess: boolean; readonly named: readonly string[] }>();

/**
 * Whether a suite can depend on a Markdown file, by itself or through any module or script that it names, at any depth.
 * Watching the reads instead would miss child processes, and modules that an earlier suite has loaded.
 */
export function readsPages(suite: string): boolean {
  const files = new Set([resolve(suite)]);
  for (const file of files) {
    const found = scanned.get(file) ?? scan(file);
    scanned.set(file, found);
    if (found.hasAccess) return true;
    for (const path of found.named) files.add(path);
  }
  return false;
}

function scan(file: string): { hasAccess: boolean; named: string[] } {
  const source = relative('.', file);
  const code = readFileSync(file, 'utf8').replaceAll(commentLine, '');
  const paths = (code.match(/[\w./-]+\.([cm]?js|tsx?|sh|py)\b/g) ?? []).flatMap((path) => [
    resolve(path),
    resolve(dirname(file), path),
  ]);
  const libraries = (code.match(/(?<=^(?:import|export|\}).* from ')@env-cli\/[^']+/gm) ?? []).map((name) =>
    createRequire(file).resolve(name),
  );
  return {
    hasAccess: programSource.test(source)
      ? source !== packageCopier && code.includes('node:fs') && pagePath.test(code)
      : pageAccess.test(code),
    named: [...paths, ...libraries].filter(
      (path) => !/^\.\.|\b(dist|node_modules)\//.test(relative('.', path)) && statSync(path, { throwIfNoEntry: false })?.isFile(),
    ),
  };
}
