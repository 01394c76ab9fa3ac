import { dotenvValueProblem } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { quotedDotenvAssignment, parseDotenv } from './dotenv.ts';
import { formatDotenvAssignment } from './dotenv-export.ts';
import { formatShellAssignment } from './shell-assignment.ts';

const read = (text: string): Record<string, string> =>
  Object.fromEntries(parseDotenv(text).map(({ name, value }) => [name, value]));

describe('parseDotenv reads', () => {
  test.each<[string, string, Record<string, string>]>([
    ['values without quotes, and removes spaces around them', 'A=1\nB =  two words  \nC=', { A: '1', B: 'two words', C: '' }],
    ['an export before the name', 'export A=1\nexport\tB=2', { A: '1', B: '2' }],
    ['blank lines and comments', '\n# A=0\n   # more\n\nA=1 # not this\nB=a#b\nC= # y\nD= #', { A: '1', B: 'a#b', C: '', D: '' }],
    ['a value that begins with #', 'A=#x9!kd-27\nB=#x # y\nC=#', { A: '#x9!kd-27', B: '#x', C: '#' }],
    ['single quotes without escapes', String.raw`A='a\nb $X "y" # z'`, { A: String.raw`a\nb $X "y" # z` }],
    ['double quotes with escapes', String.raw`A="a\nb\tc\"d\\e\$f\x"`, { A: 'a\nb\tc"d\\e$f\\x' }],
    ['backquotes without escapes', 'A=`it\'s "so"`', { A: 'it\'s "so"' }],
    ['quotes over several lines', 'A="one\ntwo"\nB=\'three\n\nfour\'\nC=5', { A: 'one\ntwo', B: 'three\n\nfour', C: '5' }],
    ['a comment after a quoted value', 'A="x" # y\nB=\'x\'#y', { A: 'x', B: 'x' }],
    ['CRLF', 'A=1\r\nB="two\r\nlines"\r\n\r\nC=3\r\n', { A: '1', B: 'two\nlines', C: '3' }],
    ['CR as the only line break', 'A=1\rB="two\rlines"\r\rC=3\r', { A: '1', B: 'two\nlines', C: '3' }],
    ['CR as the only line break in a part of the file', 'A=1\rB=2\r\nC=3\n', { A: '1', B: '2', C: '3' }],
    ['quotes that a shell joins', `A='it'\\''s'\nB='it'"'"'s'\ndeclare -x C="x"`, { A: "it's", B: "it's", C: 'x' }],
    ['a byte order mark', '\uFEFFA=1', { A: '1' }],
    ['an equals sign in a value', 'A=b=c==', { A: 'b=c==' }],
    ['references without expanding them', 'A=${B} $(date)', { A: '${B} $(date)' }],
    ['names with . and -', 'spring.datasource-url=x', { 'spring.datasource-url': 'x' }],
    ['a quote inside a value without quotes', "A=it's", { A: "it's" }],
    ['nothing', '', {}],
    ['non-ASCII text', 'A=héllo 🌍', { A: 'héllo 🌍' }],
  ])('parseDotenv reads %s', (_why, text, variables) => {
    expect(read(text)).toEqual(variables);
  });

  test('the result of parseDotenv contains the line of each variable', () => {
    expect(parseDotenv('A=1\n\nB="x\ny"\nC=3').map(({ name, line }) => [name, line])).toEqual([
      ['A', 1],
      ['B', 3],
      ['C', 5],
    ]);
  });
});

describe('parseDotenv reports the line of an invalid assignment', () => {
  test.each<[string, string, number, string]>([
    ['no equals sign', 'A=1\nB', 2, "there is no '='"],
    ['a name that begins with a digit', '1A=x', 1, "before the '=' is not a valid variable name"],
    ['a name with a space', 'A=1\n\nA B=x', 3, "before the '=' is not a valid variable name"],
    ['a missing name', '=x', 1, "before the '=' is not a valid variable name"],
    ['an unclosed double quote', 'A=1\nB="x\ny\nz', 2, 'the quote " is not closed'],
    ['an unclosed single quote', "A='x", 1, "the quote ' is not closed"],
    ['text after a closing quote', 'A="x\ny" z', 2, 'unexpected text after the closing "'],
    ['a duplicate name', 'A=1\nB=2\nA=3', 3, 'A is already set in line 1'],
    ['a zero byte', 'A=1\nB=\0', 2, 'a zero byte'],
    ['a # that can start a value or a comment', 'A=1\nB= #x', 2, 'the # can start the value or a comment. Quote the value'],
    ['a # that can start a comment or a value', 'A=# x', 1, 'the # can start the value or a comment. Quote the value'],
    ['quotes that only bash supports', String.raw`A=$'x\ny'`, 1, 'only bash supports'],
    ['single quotes that are doubled as in SQL', "A='it''s'", 1, "unexpected text after the closing '"],
    ['an error after lines that end with CR', 'A=1\rB', 2, "there is no '='"],
    ['YAML', 'A: 1', 1, "there is no '='"],
  ])('parseDotenv reports the line with %s', (_why, text, line, problem) => {
    expect(() => parseDotenv(text)).toThrow(
      expect.objectContaining({ name: 'LineError', line, message: expect.stringContaining(problem) }),
    );
  });
});

test('the error for a private key without quotes does not contain the key', () => {
  const lines = ['A=-----BEGIN PRIVATE KEY-----', 'MIIEvQ+hunter2', 'c2VjcmV0/aHVudGVyMg=='];
  for (const text of [lines.join('\n'), `${lines[0]}\n${lines[2]}`]) {
    expect(() => parseDotenv(text)).toThrow(
      expect.objectContaining({ line: 2, message: expect.not.stringMatching(/MIIEvQ|hunter2|c2Vj|aHVu/) }),
    );
  }
});

/** Strings of characters that have a special meaning in some format. */
const awkward = fc
  .string({
    unit: fc.oneof(
      fc.constantFrom('"', "'", '\\', '$', '`', '#', '\n', '\r', ' ', 'n', '=', '~'),
      fc.string({ unit: 'grapheme', minLength: 1, maxLength: 1 }),
    ),
  })
  .filter((text) => !text.includes('\0'));

test.each([
  ['edit', quotedDotenvAssignment, awkward],
  ['export -o dotenv', formatDotenvAssignment, awkward.filter((text) => dotenvValueProblem(text) === null)],
  ['export -o shell', formatShellAssignment, awkward],
])('parseDotenv reads every value that %s writes', (_what, assignment, accepted) => {
  fc.assert(
    fc.property(fc.array(accepted, { maxLength: 5 }), (values) => {
      const text = values.map((each, i) => assignment(`V${i}`, each)).join('');
      expect(parseDotenv(text).map(({ value: back }) => back)).toEqual(values);
    }),
  );
});
