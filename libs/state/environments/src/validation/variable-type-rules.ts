import { type VariableType, variableTypes } from '@env-cli/keyspace';
import { decodeUtf8, parseDurationMs, unreachable } from '@env-cli/support';

const number = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?$/;
const scheme = /^[A-Za-z][A-Za-z0-9+.-]*:./;

/** Longer values are neither numbers nor durations. The limits keep the patterns away from large values. */
const numberBytesMax = 400;
const durationBytesMax = 100;
const schemeBytesMax = 64;

/** The rule for the values of each type. */
const rules = {
  string: 'must be a string',
  number: 'must be a decimal number in JSON syntax, such as -12.5e3',
  boolean: 'must be true or false',
  json: 'must be valid JSON',
  url: 'must be an absolute URL without spaces, such as https://example.org/',
  duration: 'must be numbers with units (ns, us, ms, s, m, h, d), such as 300ms or 1h30m',
  bytes: 'must be base64 with padding',
} as const satisfies Readonly<Record<VariableType, string>>;

/** The rule of a type, for a value that is encrypted. */
export function ruleOfType(type: VariableType): string {
  return rules[type];
}

/** The violated rule, or null if the value conforms to the type. It never contains the value. */
export function problemOfType(type: VariableType, value: Uint8Array): string | null {
  return conforms(type, value) ? null : rules[type];
}

/** The types that a value conforms to: bit n stands for `variableTypes[n]`. */
export function typesOfValue(value: Uint8Array): number {
  let types = 0;
  for (let index = 0; index < variableTypes.length; index++) {
    if (conforms(variableTypes[index]!, value)) types |= 1 << index;
  }
  return types;
}

/** Whether the result of {@link typesOfValue} contains a type. */
export function conformsTo(types: number, type: VariableType): boolean {
  return (types & (1 << variableTypes.indexOf(type))) !== 0;
}

function conforms(type: VariableType, value: Uint8Array): boolean {
  switch (type) {
    case 'string':
      return true;
    case 'number':
      return startsAsNumber(value) && value.length <= numberBytesMax && number.test(decodeUtf8(value));
    case 'boolean': {
      if (value.length !== 4 && value.length !== 5) return false;
      const text = decodeUtf8(value);
      return text === 'true' || text === 'false';
    }
    case 'json':
      return isJson(value);
    case 'url':
      return isUrl(value);
    case 'duration':
      // Most values that begin with a digit are numbers. The parser would add 0.3 µs to each of their writes.
      if (!isDigit(value[0]) || isDigit(value.at(-1))) return false;
      return value.length <= durationBytesMax && parseDurationMs(decodeUtf8(value)) !== null;
    case 'bytes':
      return isBase64(value);
    default:
      return unreachable(type);
  }
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= 0x30 && byte <= 0x39;
}

function startsAsNumber(value: Uint8Array): boolean {
  return value[0] === 0x2d || isDigit(value[0]);
}

/** Checks for a scheme and further characters, without spaces and control characters. The rest depends on the scheme. */
function isUrl(value: Uint8Array): boolean {
  // Most values have no colon near the start. This search is cheaper than decoding them.
  const end = Math.min(value.length, schemeBytesMax - 1);
  let colon = 0;
  while (colon < end && value[colon] !== 0x3a) colon++;
  if (colon === end || !scheme.test(String.fromCharCode(...value.subarray(0, colon + 2)))) return false;
  return value.every((byte) => byte > 0x20 && byte !== 0x7f);
}

/** The last character of JSON that starts with this character. Numbers are not included. */
const jsonEnds = new Map(['{}', '[]', '""'].map((pair) => [pair.charCodeAt(0), pair.charCodeAt(1)]));
const jsonWords = new Set(['true', 'false', 'null']);
const jsonWordBytesMax = 5;

function isJson(value: Uint8Array): boolean {
  let start = 0;
  let end = value.length;
  while (start < end && isJsonSpace(value[start]!)) start++;
  while (end > start && isJsonSpace(value[end - 1]!)) end--;
  const json = end - start === value.length ? value : value.subarray(start, end);
  if (startsAsNumber(json) && json.length <= numberBytesMax) return number.test(decodeUtf8(json));
  if (json.length <= jsonWordBytesMax && jsonWords.has(decodeUtf8(json))) return true;
  // Most values are not JSON, and a failed parse costs more than all other checks.
  if (!startsAsNumber(json) && (json.length < 2 || jsonEnds.get(json[0]!) !== json.at(-1))) return false;
  try {
    JSON.parse(decodeUtf8(json));
    return true;
  } catch {
    return false;
  }
}

function isJsonSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d && byte !== 0x0b && byte !== 0x0c);
}

/**
 * Base64 of RFC 4648 §4 with padding. A loop is used because a pattern with a repeated group exhausts the stack on a long value.
 */
function isBase64(value: Uint8Array): boolean {
  const { length } = value;
  if (length % 4 !== 0) return false;
  const padding = length === 0 || value[length - 1] !== 0x3d ? 0 : value[length - 2] === 0x3d ? 2 : 1;
  for (let i = 0; i < length - padding; i++) if (base64Digits[value[i]!] === 0) return false;
  return true;
}

/** 1 for each digit. The processor cannot predict comparisons with the characters of a random key. */
const base64Digits = Uint8Array.from({ length: 256 }, (_, byte) => Number(/[A-Za-z0-9+/]/.test(String.fromCharCode(byte))));
