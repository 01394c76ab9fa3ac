import { execFileSync } from 'node:child_process';

import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { shellWord } from './shell-word.ts';

test.each([
  ['shop/prod', 'shop/prod'],
  ['service:default/shop/api', 'service:default/shop/api'],
  ['group:corp/Shop Team', '"group:corp/Shop Team"'],
  ['service:prod/*', '"service:prod/*"'],
  ['x;touch pwned;', '"x;touch pwned;"'],
  ['$(id)', "'$(id)'"],
  ['C:\\Users\\ada', '"C:\\Users\\ada"'],
  ['', '""'],
  ['a\nb', '"a?b"'],
])('the argument %j of a proposed command is written as %s', (text, word) => {
  expect(shellWord(text)).toBe(word);
});

test('a shell reads each quoted argument as the original text', () => {
  const unit = fc.constantFrom(...'a1 \'"\\$`!;&|<>(){}[]*?~#=%ü'.split(''));
  const texts = fc.sample(fc.string({ unit }), { numRuns: 500, seed: 1 });
  const printed = execFileSync('sh', ['-c', `printf '%s\\n' ${texts.map(shellWord).join(' ')}`], { encoding: 'utf8' });
  expect(printed.split('\n').slice(0, -1)).toEqual(texts);
});
