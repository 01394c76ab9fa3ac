import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { commandsOf, parseLine } from '../../apps/cli/src/testing/command-tree.ts';

const commands = commandsOf();

function refusalOf(line: string, program = commandsOf()): string | null {
  try {
    parseLine(line, program);
    return null;
  } catch (error) {
    return `${line}: ${String(error)}`;
  }
}

test('the command lines of version 0.8.0 still parse', () => {
  const lines = readFileSync(new URL('./command-lines-0.8.0.txt', import.meta.url), 'utf8').match(/^[^#\s].*/gm)!;
  // Reused commands are fast, but take an option of an earlier line for a repetition.
  const refusals = lines.filter((line) => refusalOf(line, commands) !== null).flatMap((line) => refusalOf(line) ?? []);
  expect(refusals).toEqual([]);
});

test.each(['gett a', 'cluster wrong', 'get a --wrong', 'get a -o wrong', 'delete a b'])(
  'the check of command lines refuses %s',
  (line) => {
    expect(() => parseLine(line, commands)).toThrow('error: ');
  },
);
