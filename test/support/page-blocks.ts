import { readFileSync } from 'node:fs';

/** A code block of the manual. In a block of the type `console`, commands follow `$ `, and all other lines are output. */
export interface PageBlock {
  readonly language: string;
  /** The commands, or the content of a file. */
  readonly input: string;
  /** Empty if the block shows none. */
  readonly output: string;
}

const commandPattern = /^\$ ((?:.*\\\n)*.*\n)/gm;

/** The lines below a heading, with its subsections. Throws if the page lacks the heading. */
export function sectionOf(path: string, heading: string): string {
  const page = readFileSync(path, 'utf8');
  // A comment in a code block looks like a heading.
  const headings = [...page.matchAll(/^```[^]*?^```|^(#+) (.+)\n/gm)].filter(([, marks]) => marks !== undefined);
  const start = headings.find((each) => each[2] === heading);
  if (start === undefined) throw new Error(`${path} has no heading "${heading}"`);
  const end = headings.find((each) => each.index > start.index && each[1]!.length <= start[1]!.length);
  return page.slice(start.index + start[0].length, end?.index);
}

/** The code blocks of a page, or of one of its sections. */
export function blocksOf(path: string, heading?: string): PageBlock[] {
  const text = heading === undefined ? readFileSync(path, 'utf8') : sectionOf(path, heading);
  return [...text.matchAll(/^```(\w+)\n(.*?)^```/gms)].map(([, language = '', lines = '']) => {
    if (language !== 'console') return { language, input: lines, output: '' };
    const commands = [...lines.matchAll(commandPattern)].map(([, command]) => command);
    return { language, input: commands.join(''), output: lines.replaceAll(commandPattern, '') };
  });
}

/** Removes what differs between two runs of a command: times (also in the local zone), revisions, and the spaces that align them. */
export function comparable(output: string): string {
  return output
    .replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ(?: \([-+:\d ]+\))?/g, 'TIME')
    .replaceAll(/\d+ \w+ ago|\bin \d+ \w+/g, 'TIME')
    .replaceAll(/revision \d+/g, 'revision N')
    .replaceAll(/\s+/g, ' ')
    .trim();
}
