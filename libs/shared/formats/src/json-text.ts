import { LineError } from './line-error.ts';
import { lineAt } from './text-file.ts';

/** An environment with 4,096 variables and all their fields has 40,000 values. */
export const valuesMax = 100_000;
/** An environment needs 4. */
export const depthMax = 64;
export const tooManyValues = 'there are more than 100,000 JSON values. An environment has at most 4,096 variables';
export const tooDeep = `more than ${depthMax} brackets are open`;

/** Throws a {@link LineError} for a text whose values would need much memory or stack. The text need not be valid JSON. */
export function checkJsonLimits(text: string): void {
  let values = 0;
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at) - 1;
    else if (character === '}' || character === ']') depth--;
    else if (character === '{' || character === '[' || character === ',') {
      if (character !== ',' && ++depth > depthMax) throw new LineError(lineAt(text, at), tooDeep);
      if (++values > valuesMax) throw new LineError(lineAt(text, at), tooManyValues);
    }
  }
}

/** Returns the first name that an object of valid JSON has twice, or null. The parser keeps only the last value. */
function firstRepeatedName(text: string): string | null {
  /** The names of each open object. A list has none. */
  const open: Set<string>[] = [];
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '{' || character === '[') open.push(new Set());
    else if (character === '}' || character === ']') open.pop();
    else if (character === '"') {
      const end = endOfString(text, at);
      if (isBeforeColon(text, end)) {
        const name = JSON.parse(text.slice(at, end)) as string;
        const names = open.at(-1)!;
        if (names.has(name)) return name;
        names.add(name);
      }
      at = end - 1;
    }
  }
  return null;
}

/** Returns a name that occurs twice in one object of valid JSON, or null. `parsed`: the result of the parser. */
export function duplicateName(text: string, parsed: unknown): string | null {
  // Each name is followed by a colon. If there are no more of these pairs than parsed names, no name was lost. Other lines have a lost name, or
  // a value with such a pair.
  let pairs = 0;
  for (const pair = /"\s*:/g; pair.test(text);) pairs++;
  if (pairs === countNames(parsed)) return null;
  return firstRepeatedName(text);
}

function countNames(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const values: readonly unknown[] = Object.values(value);
  return values.reduce<number>((sum, each) => sum + countNames(each), Array.isArray(value) ? 0 : values.length);
}

/** Returns the position after the closing quote of the string that starts at `start`. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

function isBeforeColon(text: string, from: number): boolean {
  let at = from;
  while (/\s/.test(text[at] ?? '')) at++;
  return text[at] === ':';
}
