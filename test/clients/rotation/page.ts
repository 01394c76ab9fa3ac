import { blocksOf, comparable, type PageBlock } from '../../support/page-blocks.ts';

const blocks = blocksOf('docs/security/rotation.md');

/** Tests execute the block, so a new order of the page must not select another one. */
function onlyWith(words: string): PageBlock {
  const found = blocks.filter(({ input }) => input.includes(words));
  if (found.length !== 1) throw new Error(`${found.length} code blocks of docs/security/rotation.md contain "${words}"`);
  return found[0]!;
}

/** The code block of docs/security/rotation.md that contains these words, without its output. */
export function blockWith(words: string): string {
  return onlyWith(words).input;
}

/** The output that this block shows, in the form of {@link comparable}. */
export function outputOfBlockWith(words: string): string {
  return comparable(onlyWith(words).output);
}
