import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { parseLine } from '../../apps/cli/src/testing/command-tree.ts';

const lines = readFileSync(new URL('./command-lines-0.4.0.txt', import.meta.url), 'utf8').match(/^[^#\s].*/gm)!;

test('each verb, flag and choice of version 0.4.0 still parses', () => {
  const refusals = lines.flatMap((line) => {
    try {
      parseLine(line);
      return [];
    } catch (error) {
      return [`${line}: ${String(error)}`];
    }
  });
  expect(refusals).toEqual([]);
}, 60_000);

test.each(['gett a', 'cluster wrong', 'get a --wrong', 'get a -o wrong', 'delete a b'])(
  'the check of command lines refuses %s',
  (line) => {
    expect(() => parseLine(line)).toThrow('error: ');
  },
);
