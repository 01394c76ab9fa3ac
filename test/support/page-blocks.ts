import { readFileSync } from 'node:fs';

/** A code block of the manual. In a block of the type `console`, commands follow `$ `, and all other lines are output. */
export interface PageBlock {
  /** The commands, or the content of a file. */
  readonly input: string;
  /** Empty if the block shows none. */
  readonly output: string;
}

const commandPattern = /^\$ ((?:.*\\\n)*.*\n)/gm;

export function blocksOf(path: string): PageBlock[] {
  return [...readFileSync(path, 'utf8').matchAll(/^```(\w+)\n(.*?)^```/gms)].map(([, language, lines = '']) => {
    if (language !== 'console') return { input: lines, output: '' };
    const commands = [...lines.matchAll(commandPattern)].map(([, command]) => command);
    return { input: commands.join(''), output: lines.replaceAll(commandPattern, '') };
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
