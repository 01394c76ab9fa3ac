import { LRUCache } from 'lru-cache';
import { RE2JS, RE2JSException } from 're2js';

/** A match takes time in proportion to the instructions and the length of the value. */
const instructionsMax = 500;
/** Limits the compilation, which precedes the count of the instructions. */
const patternLengthMax = 512;
const compiledPatternsMax = 256;

const compiled = new LRUCache<string, RE2JS>({ max: compiledPatternsMax });

/** Why a schema cannot have a pattern, or null. */
export function problemOfPattern(pattern: string): string | null {
  if (pattern.length > patternLengthMax) return `must have at most ${patternLengthMax} characters`;
  try {
    const size = RE2JS.compile(pattern).programSize();
    return size > instructionsMax
      ? `needs ${size} instructions, and the limit is ${instructionsMax}; use smaller repeat counts`
      : null;
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    return `must be an RE2 expression, without lookarounds and backreferences (${error.message})`;
  }
}

/** Whether the whole string matches a pattern without a problem. */
export function matchesPattern(pattern: string, text: string): boolean {
  const expression = compiled.get(pattern) ?? RE2JS.compile(pattern);
  compiled.set(pattern, expression);
  return expression.matcher(text).matches();
}
