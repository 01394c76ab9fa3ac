import { blocksOf, comparable, type PageBlock } from '../support/page-blocks.ts';

const blocks = blocksOf('docs/rotation.md');
const firstWith = (words: string): PageBlock => blocks.find(({ input }) => input.includes(words))!;

/** The first code block of docs/rotation.md that contains these words, without its output. */
export function blockWith(words: string): string {
  return firstWith(words).input;
}

/** The output that this block shows, in the form of {@link comparable}. */
export function outputOfBlockWith(words: string): string {
  return comparable(firstWith(words).output);
}
