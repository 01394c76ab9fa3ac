import { LineError } from './line-error.ts';
import { lineCount } from './text-file.ts';

/** Parses JSON. Numbers become strings as the text writes them, because a long one would lose digits. Throws a {@link LineError}. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text, (_key, value: unknown, context?: { readonly source?: string }) =>
      typeof value === 'number' ? (context?.source ?? String(value)) : value,
    );
  } catch (error) {
    throw new LineError(lineOfError(text, error as Error), `invalid JSON${causeOf(error as Error)}`);
  }
}

/** Causes by the start of the parser message. The rest of that message can contain a part of the file. */
const causes = [
  ['Expected double-quoted property name', 'expected a name in double quotes; there may be an extra comma before it'],
  ["Expected property name or '}'", 'expected a name in double quotes'],
  ["Expected ',' or '}'", 'expected a comma or }'],
  ["Expected ':'", 'expected a : after the name'],
  ['Bad control character', 'quotes contain a line break or a tab'],
  ['Unexpected non-whitespace', 'more text follows the end of the document'],
  ['Unexpected end', 'unexpected end of the file'],
] as const;

function causeOf({ message }: Error): string {
  const cause = causes.find(([prefix]) => message.startsWith(prefix))?.[1];
  return cause === undefined ? '' : `: ${cause}`;
}

/** The parser message for an unexpected character. It contains a part of the file, but no position. */
const unexpectedCharacter = /is not valid JSON$/;

/** Returns the line of a parser error. The parser message itself is not shown, because it can contain a secret. */
function lineOfError(text: string, { message }: Error): number {
  // Node.js 20 prints no line after the position.
  const position = / (?:in|after) JSON at position (?<position>\d+)(?: \(|$)/.exec(message)?.groups?.['position'];
  if (position !== undefined) return lineCount(text.slice(0, Number(position)));
  let [validLength, invalidLength] = [0, text.length];
  // Binary search for the shortest prefix with an unexpected character. If the text only ends too early, no prefix has one.
  while (invalidLength - validLength > 1) {
    const middle = (validLength + invalidLength) >>> 1;
    if (hasUnexpectedCharacter(text.slice(0, middle))) invalidLength = middle;
    else validLength = middle;
  }
  return lineCount(text.slice(0, invalidLength));
}

function hasUnexpectedCharacter(prefix: string): boolean {
  try {
    JSON.parse(prefix);
    return false;
  } catch (error) {
    return unexpectedCharacter.test((error as Error).message);
  }
}
