import { expect, test } from '@jest/globals';
import { Command, type Option } from 'commander';

import { commandsOf } from '../testing/command-tree.ts';
import { handleRepeatedOptions } from './repeated-options.ts';

/** Each parser accepts one of these pairs. */
const samples = [
  ['aa', 'bb'],
  ['1', '2'],
  ['1h', '2h'],
  ['aa=1h', 'bb=2h'],
  ['1d', '2d'],
  ['10', '20'],
  ['10m', '20m'],
  ['256', '1024'],
  ['frozen', 'space-low'],
  ['versions', 'secrets'],
];

function accepts(command: Command, { long }: Option, text: string): boolean {
  try {
    command.parseOptions([long!, text]);
    return true;
  } catch {
    return false;
  }
}

test('each repeated option of each verb keeps both values, or is named in a message', () => {
  const messages: string[] = [];
  const silent = new Set<string>();
  for (const command of commandsOf(messages)) {
    for (const option of command.options.filter(({ required, optional }) => required || optional)) {
      const pair = [option.argChoices ?? samples[0]!, ...samples].find(([first]) => accepts(command, option, first!));
      if (pair === undefined) throw new Error(`add a sample for ${option.flags}: ${messages.at(-2)}`);
      messages.length = 0;
      accepts(command, option, pair[1]!);
      const value = JSON.stringify(command.getOptionValue(option.attributeName())) ?? '';
      const hasBoth = pair.slice(0, 2).every((text) => value.includes(text.split('=')[0]!));
      if (!hasBoth && !messages.some((text) => text.startsWith(`env-cli: ${option.long} `))) silent.add(option.name());
    }
  }
  expect([...silent].toSorted()).toEqual(['color', 'output', 'timeout']);
});

test.each([
  ['import --secret-names A,B --secret-names B,C --secret-names=D', { secretNames: ['A', 'B', 'C', 'D'] }, 0],
  ['run --only A --only B', { only: ['A', 'B'] }, 0],
  ['list -l a=1 --selector b=2 -o json -o yaml', { selector: 'a=1,b=2', output: 'yaml' }, 0],
  ['update -l a=1 --no-selector -l b=2', { selector: 'b=2' }, 0],
  ['set --reason a --reason a', { reason: 'a' }, 0],
  ['block --why a --reason b', { reason: 'b' }, 1],
  ['env-cli -e prod:1 -e staging:1', { endpoint: 'staging:1' }, 1],
])('%s gives %j and %i warnings', (line, options, warnings) => {
  const [verb, ...args] = line.split(' ');
  const messages: string[] = [];
  const command = commandsOf(messages).find((each) => each.name() === verb)!;
  command.parseOptions(args);
  expect(command.opts()).toMatchObject(options);
  expect(messages).toHaveLength(warnings);
});

test('a repeated time is named in a message, also if the clock advances between two parses', () => {
  const messages: string[] = [];
  let nowMs = 0;
  const command = new Command().option('--at <time>', 'when', (text) => new Date(Number(text) + nowMs++));
  handleRepeatedOptions(command, (message) => void messages.push(message));
  command.parseOptions(['--at', '100', '--at', '200']);
  expect(messages).toHaveLength(1);
});
