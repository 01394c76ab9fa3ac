import { execFileSync } from 'node:child_process';
import { parseEnv } from 'node:util';

import { describe, expect, test } from '@jest/globals';

import { formatEnvFileAssignment, formatDotenvAssignment } from './dotenv-export.ts';
import { formatShellAssignment } from './shell-assignment.ts';

/** Runs a script in a POSIX shell, and returns the values of the variables afterwards. */
function variablesAfter(script: string, names: readonly string[]): Record<string, string> {
  const print = names.map((name) => `printf '%s\\0' "$${name}"`).join('\n');
  const output = execFileSync('sh', ['-eu'], { input: `${script}\n${print}\n`, encoding: 'utf8' });
  return Object.fromEntries(names.map((name, i) => [name, output.split('\0')[i] ?? '']));
}

describe('export -o dotenv', () => {
  test.each([
    ['a word', '5432', 'A=5432\n'],
    ['a URL', 'postgres://u:p@db:5432/shop?sslmode=require', 'A=postgres://u:p@db:5432/shop?sslmode=require\n'],
    ['an empty value', '', 'A=\n'],
    ['a space', 'two words', "A='two words'\n"],
    ['a #, which ends a value without quotes in npm dotenv', 'a#b', "A='a#b'\n"],
    ['a ~, which a shell expands', '~/x', "A='~/x'\n"],
    ['a $', 'a$b', "A='a$b'\n"],
    ['an apostrophe', "it's", 'A="it\'s"\n'],
  ])('a dotenv export writes %s in the form that most readers support', (_what, value, line) => {
    expect(formatDotenvAssignment('A', value)).toBe(line);
  });

  test.each([`it's"$x\\9`, "it's $5", 'C:\\data\\', '\\\\server\\share', 'one\r\ntwo', 'one\0two'])(
    'a dotenv export refuses %j, which readers would get in different forms, and does not show it',
    (value) => {
      expect(() => formatDotenvAssignment('A', value)).toThrow(/^A cannot be written: .* Use the format json/);
      expect(() => formatDotenvAssignment('A', value)).not.toThrow(value);
    },
  );

  test('sh and Node.js read every value of a dotenv export unchanged', () => {
    const values = {
      DATA: 'C:\\data',
      COMMAND: 'x; echo "$(injected)"',
      NAME: 'Grüße',
      TEXT: "it's",
      KEY: 'one\ntwo\n',
      LAST: 'x',
    };
    const text = Object.entries(values)
      .map(([name, value]) => formatDotenvAssignment(name, value))
      .join('');
    expect(variablesAfter(text, Object.keys(values))).toEqual(values);
    expect({ ...parseEnv(text) }).toEqual(values);
  });
});

describe('export -o env-file', () => {
  test.each(['5432', 'two words', '"quoted"', "it's", ' a #b ', '$HOME', 'C:\\data\\', ''])(
    'an env-file export writes %p without quotes',
    (value) => {
      expect(formatEnvFileAssignment('A', value)).toBe(`A=${value}\n`);
    },
  );

  test.each([
    ['a line break', 'a\nb', 'the value contains a line break'],
    ['a carriage return', 'a\r', 'the value contains a line break'],
    ['a zero byte', 'a\0', 'the value contains a zero byte'],
    ['a value that is too long for one line', 'é'.repeat(32_767), 'name and value have more than 65535 bytes'],
  ])('an env-file export rejects %s and names the variable', (_what, value, problem) => {
    expect(() => formatEnvFileAssignment('A', value)).toThrow(`A cannot be written: ${problem}`);
  });

  test('an env-file export writes the longest line that its readers accept', () => {
    expect(formatEnvFileAssignment('A', 'x'.repeat(65_533))).toHaveLength(65_536);
  });
});

test('sh reads every value of a shell export unchanged', () => {
  const values = { QUOTE: "it's", LINES: 'a\r\nb\r', DOLLAR: '$HOME `id` \\', EMPTY: '' };
  const script = Object.entries(values)
    .map(([name, value]) => formatShellAssignment(name, value))
    .join('');
  expect(variablesAfter(script, Object.keys(values))).toEqual(values);
});
