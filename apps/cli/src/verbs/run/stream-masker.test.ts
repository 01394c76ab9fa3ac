import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { formsOf, secretsOf } from './secret-forms.ts';
import { PatternSet, StreamMasker } from './stream-masker.ts';

function masked(patterns: PatternSet, chunks: readonly Uint8Array[]): Buffer {
  const masker = new StreamMasker();
  return Buffer.concat([
    ...chunks.map((chunk) => masker.push(patterns, chunk)),
    masker.push(patterns, Buffer.alloc(0), { isLast: true }),
  ]);
}

/** The specification, for a whole text. */
function expected(patterns: readonly string[], text: string): string {
  let [output, end] = ['', 0];
  for (let at = 0; at < text.length; at++) {
    const length = Math.max(0, ...patterns.filter((each) => text.startsWith(each, at)).map((each) => each.length));
    if (at >= end) output += length > 0 ? '***' : text[at];
    end = Math.max(end, at + length);
  }
  return output;
}

const word = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\xff'), minLength, maxLength });
const cases = fc
  .array(word(4, 9), { minLength: 1, maxLength: 6 })
  .chain((patterns) =>
    fc.tuple(
      fc.constant(patterns),
      fc.array(fc.oneof(word(0, 5), fc.constantFrom(...patterns))),
      fc.array(fc.nat(7), { size: 'medium' }),
    ),
  );

test('each split of a stream gives the same output, and holds back only the start of a secret', () => {
  fc.assert(
    fc.property(cases, ([patterns, words, sizes]) => {
      const [text, set, masker] = [words.join(''), new PatternSet(patterns), new StreamMasker()];
      let [output, end] = ['', 0];
      for (const size of [...sizes, text.length]) {
        output += masker.push(set, Buffer.from(text.slice(end, (end += size)), 'latin1')).toString('latin1');
        const seen = text.slice(0, end);
        const isOpen = (at: number): boolean =>
          patterns.some((each) => each.length > seen.length - at && each.startsWith(seen.slice(at)));
        const mayHold = Array.from(seen, (_, at) => at).some(isOpen);
        expect(mayHold || output === expected(patterns, seen)).toBe(true);
      }
      output += masker.push(set, Buffer.alloc(0), { isLast: true }).toString('latin1');
      expect(output).toBe(expected(patterns, text));
    }),
    { numRuns: 500 },
  );
});

test('the bytes before the start of a secret appear at once', () => {
  const [patterns, masker] = [new PatternSet(['secret']), new StreamMasker()];
  expect(['a sec', 'ond', ' secret'].map((text) => String(masker.push(patterns, Buffer.from(text))))).toEqual([
    'a ',
    'second',
    ' ***',
  ]);
});

const password = 'p@ss "wörd"/+~?>';
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const key = '-----BEGIN KEY-----\n  first-line\nab\n-----END KEY-----\n';
const long = 'long-secret-'.repeat(9);

test.each<[string, string, string, string | RegExp]>([
  ['a value with a final line break', 'token\n', 'a token\nb', 'a ***\nb'],
  ['all lines', key, key, '***\n'],
  ['all lines with CRLF', key, key.replaceAll('\n', '\r\n'), '***\r\n'],
  ['one line', key, '> first-line\r\n> ab', '> ***\r\n> ab'],
  ['a JSON string', password, JSON.stringify({ password }), '{"password":"***"}'],
  ['a JSON string in ASCII', 'wörd', '"w\\u00f6rd"', '"***"'],
  ['a URL', password, `?a=${encodeURIComponent(password)}&${new URLSearchParams({ b: password }).toString()}`, '?a=***&b=***'],
  ['base64', password, base64(password), '***'],
  ['base64 in lines', long, base64(`${long}\n`).replace(/.{76}/, '$&\n'), /^\*\*\*\n.{0,7}$/],
  ...['u:', 'us:', 'usr:'].map((user): [string, string, string, RegExp] => [
    `base64 after ${user}`,
    password,
    base64(user + password),
    /^.{2,6}\*\*\*.{0,3}$/,
  ]),
  ['a URL of Python', 'wJal/rXU+tnF=EMI', 'wJal/rXU%2BtnF%3DEMI', '***'],
  ['JSON of PHP and of Go', 'a/b<c>&d', 'a\\/b<c>&d a/b\\u003cc\\u003e\\u0026d', '*** ***'],
  ['a word of `set -x`', "it's-secret", "'it'\\''s-secret'", "'***'"],
  ['the lines of openssl', long, base64(long).replace(/.{64}/g, '$&\n'), '***\n***\n***'],
  [
    'base64 in lines after other text',
    long,
    base64(`user:${long}`).replace(/.{76}/, '$&\n'),
    /^.{7}\*{3}.{0,11}\n.{0,11}\*{3}.{0,13}$/,
  ],
  ['nothing of a short secret', 'abc', 'abc YWJj', 'abc YWJj'],
])('--mask replaces %s', (_what, secret, output, wanted) => {
  const result = String(masked(new PatternSet(formsOf(secret)), [Buffer.from(output)]));
  expect(result).toMatch(typeof wanted === 'string' ? new RegExp(`^${wanted.replace(/[*?{}]/g, '\\$&')}$`) : wanted);
});

test('the secrets of a template include its parts from other environments, and the password of a URL', () => {
  const common = { valueBytes: 0, valueHash: '', type: null, comment: '', modifyRevision: 1 };
  const template = { text: '$${ ${db:USER}:${db:KEY|url}@${HOST}', secret: false, sources: ['db'] };
  const secrets = secretsOf([
    { ...common, name: 'HOST', value: 'a@host', secret: false },
    { ...common, name: 'DSN', value: '${ admin:k%40y1@a@host', secret: true, template },
    { ...common, name: 'URL', value: 'amqp://admin2:r%2Fbbit@broker/', secret: true },
  ]);
  expect(new Set(secrets)).toEqual(
    new Set(['${ admin:k%40y1@a@host', 'admin', 'k%40y1', 'k@y1', 'amqp://admin2:r%2Fbbit@broker/', 'r%2Fbbit', 'r/bbit']),
  );
});
