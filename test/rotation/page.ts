import { readFileSync } from 'node:fs';

const blocks = [...readFileSync('docs/rotation.md', 'utf8').matchAll(/```\w+\n([^`]+)/g)].map(([, lines]) => lines!);

/** The first code block of docs/rotation.md that contains these words. */
export function blockWith(words: string): string {
  return blocks.find((block) => block.includes(words))!;
}
