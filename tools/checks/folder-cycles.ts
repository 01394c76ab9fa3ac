/** dependency-cruiser checks the layers and the cycles of files. Its rule for folders also rejects a folder that uses a file of its parent. */
import { globSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

export type Import = readonly [from: string, to: string];

/** An import as a dependency between the two entries of the deepest folder that contains both files. */
function betweenSiblings([from, to]: Import): Import {
  const [fromParts, toParts] = [from.split('/'), to.split('/')];
  const depth = fromParts.findIndex((part, at) => part !== toParts[at]) + 1;
  return [fromParts.slice(0, depth).join('/'), toParts.slice(0, depth).join('/')];
}

/** The dependencies that lie on a cycle or between two cycles. */
export function cyclesIn(imports: readonly Import[]): string[] {
  let left = imports.map(betweenSiblings);
  for (let before = Infinity; left.length < before;) {
    before = left.length;
    const [importing, imported] = [new Set(left.map(([from]) => from)), new Set(left.map(([, to]) => to))];
    left = left.filter(([from, to]) => imported.has(from) && importing.has(to));
  }
  return [...new Set(left.map(([from, to]) => `${from} -> ${to}`))].toSorted();
}

/** The source files below `root`, without tests, and their relative imports. These include imports of types and `import()`. */
export function sourcesIn(root: string): { readonly files: readonly string[]; readonly imports: readonly Import[] } {
  const files = globSync('**/*.ts', { cwd: root, exclude: ['**/*.test.ts', '**/testing/**'] }).map((file) =>
    file.replaceAll('\\', '/'),
  );
  const imports = files.flatMap((file) =>
    [...readFileSync(`${root}/${file}`, 'utf8').matchAll(/(?:from |import |import\()'(\.[^']+)'/g)].map(
      ([, path = '']): Import => [file, posix.join(posix.dirname(file), path)],
    ),
  );
  return { files, imports };
}
