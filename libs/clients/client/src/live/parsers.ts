import { losesDigits, parseDurationMs } from '@env-cli/support';

import type { VariableParser } from './schema.ts';

const numberPattern = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?$/;
const integerPattern = /^-?(?:0|[1-9][0-9]*)$/;
const urlPattern = /^[A-Za-z][A-Za-z0-9+.-]*:[!-~\u0080-\uFFFF]+$/;
const base64Pattern = /^[A-Za-z0-9+/]*={0,2}$/;

/** Longer strings are rejected without parsing. */
const numberLengthMax = 400;
const durationLengthMax = 100;

function fail(must: string): never {
  throw new TypeError(`must be ${must}`);
}

/**
 * Parsers for the schema of a live environment. They follow the syntax of the variable types of the cluster.
 *
 * Their error messages never contain the value.
 */
export const parse = {
  /** Any string, including the empty string. */
  text: (text: string): string => text,

  /** A decimal number in JSON syntax. A fraction is rounded. A number that would lose other digits, such as a long id, is refused. */
  number: (text: string): number => {
    if (text.length > numberLengthMax || !numberPattern.test(text)) fail('a decimal number, as in -12.5e3');
    return losesDigits(text)
      ? fail('a number that JavaScript can hold. For a long one, use parse.bigint or parse.text')
      : Number(text);
  },

  /** An integer of up to 400 characters, with all its digits. */
  bigint: (text: string): bigint =>
    text.length <= numberLengthMax && integerPattern.test(text) ? BigInt(text) : fail('an integer, as in 8080'),

  /** An integer with an absolute value of at most 2^53 − 1, without a fraction or an exponent. */
  integer: (text: string): number => {
    const value = integerPattern.test(text) ? Number(text) : NaN;
    return Number.isSafeInteger(value) ? value : fail('an integer, as in 8080');
  },

  /** `true` or `false`. */
  boolean: (text: string): boolean => (text === 'true' || text === 'false' ? text === 'true' : fail('true or false')),

  /** A JSON document of any type. */
  json: (text: string): unknown => {
    try {
      return JSON.parse(text);
    } catch {
      // The message of `JSON.parse` contains the value.
      return fail('valid JSON');
    }
  },

  /** An absolute URL that the class `URL` can parse. */
  url: (text: string): URL => {
    if (!URL.canParse(text)) fail('an absolute URL, as in https://example.org/');
    return new URL(text);
  },

  /**
   * Each value of the type `url`. If the class `URL` cannot parse it, as with several hosts, the result has only `protocol`, and the
   * unchanged value in `href`, `toString()` and `toJSON()`.
   */
  anyUrl: (text: string): URL => {
    if (URL.canParse(text) || !urlPattern.test(text)) return parse.url(text);
    return Object.defineProperties(new URL('unparsed:'), {
      href: { value: text },
      protocol: { value: text.slice(0, text.indexOf(':') + 1).toLowerCase() },
      toString: { value: () => text },
      toJSON: { value: () => text },
    });
  },

  /** Numbers with units (ns, us, ms, s, m, h, d), for example `1h30m`. Returns milliseconds. */
  durationMs: (text: string): number =>
    (text.length <= durationLengthMax ? parseDurationMs(text) : null) ?? fail('numbers with units, as in 300ms or 1h30m'),

  /** Bytes in base64 with padding. */
  bytes: (text: string): Uint8Array =>
    text.length % 4 === 0 && base64Pattern.test(text) ? new Uint8Array(Buffer.from(text, 'base64')) : fail('bytes in base64'),

  /** One of the given strings. */
  oneOf: <const V extends string>(...allowed: readonly V[]): VariableParser<V> => {
    return (text) => (allowed.includes(text as V) ? (text as V) : fail(`one of ${allowed.join(', ')}`));
  },

  /** Returns `undefined` if the variable does not exist. */
  optional: <V>(parser: VariableParser<V>): VariableParser<V | undefined> =>
    Object.assign((text: string): V | undefined => parser(text), { absent: () => undefined }),

  /** Returns `value` if the variable does not exist. */
  withDefault: <V>(parser: VariableParser<V>, value: NoInfer<V>): VariableParser<V> =>
    Object.assign((text: string): V => parser(text), { absent: () => value }),
};
