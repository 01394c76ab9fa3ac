import { expect, test } from '@jest/globals';
import { Command, type Option } from 'commander';

import { commandsOf, parseLine } from '../testing/command-tree.ts';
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

test('each repeated option of each verb keeps both values, or is refused', () => {
  const messages: string[] = [];
  const [silent, refusedLists] = [new Set<string>(), new Set<string>()];
  for (const command of commandsOf(messages)) {
    for (const option of command.options.filter(({ required, optional }) => required || optional)) {
      messages.length = 0;
      const pair = [option.argChoices ?? samples[0]!, ...samples].find(([first]) => accepts(command, option, first!));
      if (pair !== undefined) accepts(command, option, pair[1]!);
      // The first value is refused too if the option is another spelling of an earlier one.
      const isRefused = messages.some((text) => text.includes('takes one value'));
      if (isRefused && /can be repeated|repeat the option|repeatable/.test(option.description)) refusedLists.add(option.name());
      if (isRefused) continue;
      if (pair === undefined) throw new Error(`add a sample for ${option.flags}: ${messages.at(-2)}`);
      const value = JSON.stringify(command.getOptionValue(option.attributeName())) ?? '';
      const hasBoth = pair.slice(0, 2).every((text) => value.includes(text.split('=')[0]!));
      if (!hasBoth) silent.add(option.name());
    }
  }
  expect([...silent].toSorted()).toEqual(['color', 'output', 'timeout']);
  expect([...refusedLists]).toEqual([]);
});

test.each([
  ['import a --secret-names A,B --secret-names B,C --secret-names=D', { secretNames: ['A', 'B', 'C', 'D'] }],
  ['run a b --only A --only B', { only: ['A', 'B'] }],
  ['list -l a=1 --selector b=2 -o json -o yaml', { selector: 'a=1,b=2', output: 'yaml' }],
  ['mirror update m -l a=1 --no-selector -l b=2', { selector: 'b=2' }],
  ['set a --reason a --reason a', { reason: 'a' }],
])('%s gives %j', (line, flags) => {
  expect(parseLine(line).flags).toMatchObject(flags);
});

test.each([
  ['mirror create m file --prefix shop/ --prefix pay/', '--prefix'],
  ['access block bob --reason a --reason b', '--reason'],
  ['list -e prod:1 -e staging:1', '--endpoint'],
])('%s is refused, and names %s', (line, flag) => {
  expect(() => parseLine(line)).toThrow(`${flag} takes one value`);
});

test('a repeated time is refused, also if the clock advances between two parses', () => {
  let nowMs = 0;
  const command = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  handleRepeatedOptions(command.option('--at <time>', 'when', (text) => new Date(Number(text) + nowMs++)));
  expect(() => command.parseOptions(['--at', '100', '--at', '200'])).toThrow('--at takes one value');
});
