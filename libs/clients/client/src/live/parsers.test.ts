import { expect, test } from '@jest/globals';

import { parse } from './parsers.ts';

test.each(['1234567890123456789', '-9007199254740993', '1234567890123456789.0', '1.234567890123456789E18', '1e999', '1e-999'])(
  'parse.number refuses %s, which would lose digits',
  (text) => expect(() => parse.number(text)).toThrow('use parse.bigint'),
);

test.each(['0.1', '-0.0', '0e5', '3.14159265358979323846', '9007199254740992', '6.022E+23', '1000000000000000000000'])(
  'parse.number accepts %s',
  (text) => expect(parse.number(text)).toBe(Number(text)),
);

test('parse.bigint keeps all digits, and accepts only decimal integers', () => {
  expect(parse.bigint('-1234567890123456789')).toBe(-1234567890123456789n);
  for (const text of ['', '0x10', '1.5']) expect(() => parse.bigint(text)).toThrow('must be an integer');
});

test.each([
  'mongodb://a:1,b:2/shop',
  'postgres://u:p#ä@db/x',
  'postgres://u@/x?host=/run',
  'http://a:1,http://b:2',
  'redis://:6379',
])('parse.anyUrl keeps %s, which parse.url refuses', (text) => {
  const url = parse.anyUrl(text);
  expect([url.href, String(url), url.toJSON(), url.protocol]).toEqual([text, text, text, `${text.split(':')[0]}:`]);
  expect(() => parse.url(text)).toThrow('must be an absolute URL');
});

test('parse.anyUrl has the parts of an ordinary URL, and needs a scheme', () => {
  expect(parse.anyUrl('pg://db:1/x').host).toBe('db:1');
  expect(() => parse.anyUrl('db/x')).toThrow('must be an absolute URL');
});
