import { readFileSync } from 'node:fs';

import { blocksOf } from '../../../support/page-blocks.ts';

const [guide, recipes] = ['docs/guide/containers.md', 'docs/programs/container-recipes.md'] as const;
const pages = readFileSync(guide, 'utf8') + readFileSync(recipes, 'utf8');

/** The code blocks of a section of either page. Throws unless it has one for each name, so that no example stays untested. */
export function examplesOf<Name extends string>(heading: string, names: readonly Name[]): Record<Name, string> {
  const path = readFileSync(guide, 'utf8').includes(`\n## ${heading}\n`) ? guide : recipes;
  const blocks = blocksOf(path, heading).map(({ input }) => input);
  if (blocks.length !== names.length) throw new Error(`'${heading}' has ${blocks.length} code blocks, not ${names.length}`);
  return Object.fromEntries(names.map((name, at) => [name, blocks[at]])) as Record<Name, string>;
}

/** The only command of the two pages that begins with these words, in a code block or in a sentence. */
export function commandOf(start: string): string {
  const found = [...new Set(pages.split(/[\n`]/))].filter((text) => text.startsWith(start));
  if (found.length !== 1) throw new Error(`${found.length} commands begin with '${start}'`);
  return found[0]!;
}
