import { maskedBytesMin } from '../../../consuming/secret-forms.ts';
import { partsOf } from '../../../consuming/secret-parts.ts';

/** The readings of many settings overlap. Only the shortest parts get a mask, up to this multiple of the length of their secret. */
const partsRatioMax = 16;

/**
 * The runner searches the `::` before a mask by the rules of a language. It misses it if the next character combines with it, and then
 * logs the line. A line break separates both, and the runner masks the line after it.
 */
const combiningStart = /^[\p{M}\p{Cc}\p{Cf}\p{Grapheme_Extend}\p{Emoji_Modifier}\u0E33\u0EB3]/u;

/**
 * The workflow commands that mask secrets, each of their lines, and their parts, such as the password of a URL. The runner adds encoded
 * forms, such as base64 and JSON. `related` are further texts, which count like parts.
 *
 * Unlike `run --mask`, it masks short secrets too, because the runner logs all variables at the start of each later step.
 */
export function formatMaskCommands(secrets: readonly string[], related: readonly string[], { isAct = false } = {}): string {
  const parts = [...new Set([...secrets, ...related])].flatMap((text) => [text, ...shortestPartsOf(text)]);
  const masks = new Set([...secrets.flatMap(masksOf), ...parts.flatMap(contentLinesOf).filter((line) => !isShort(line))]);
  const commands = (isAct ? masksForAct([...masks]) : [...masks]).map(commandFor);
  // A command counts only at the start of a line, and earlier output of the step can lack its line break.
  return commands.length === 0 ? '' : `\n${commands.join('')}`;
}

/** Whether a mask of this secret also hides ordinary text. */
export function hasShortMask(secret: string): boolean {
  return contentLinesOf(secret).some(isShort);
}

/** The runner also masks each line of a mask, so it gets the whole secret only if all lines need one. */
function masksOf(secret: string): string[] {
  const lines = contentLinesOf(secret);
  return lines.length > 0 && lines.length === linesOf(secret).length ? [secret, ...lines] : lines;
}

/** Omits the lines that only structure JSON or YAML. With a mask for `{`, the runner would drop each job output that is JSON. */
function contentLinesOf(text: string): string[] {
  const lines = linesOf(text);
  const content = lines.filter((line) => !/^(?:[[\]{}(),; ]+|-|---)$/.test(line));
  return content.length === 0 ? lines : content;
}

const isShort = (text: string): boolean => Buffer.byteLength(text) < maskedBytesMin;

/** The runner rejects a mask of white space, to which it counts U+0085 but not U+FEFF. */
function linesOf(text: string): string[] {
  return text.split(/[\r\n]/).flatMap((line) => /\P{White_Space}(?:.*\P{White_Space})?/su.exec(line)?.[0] ?? []);
}

function shortestPartsOf(text: string): string[] {
  let budget = text.length * partsRatioMax;
  return [...new Set(partsOf(text))].toSorted((a, b) => a.length - b.length).filter((part) => (budget -= part.length) >= 0);
}

/**
 * act takes all up to the last `::` as the name of a command, and logs the line of an unknown command. It also applies one mask after
 * the other, so a short mask would prevent the match of a longer one.
 */
function masksForAct(masks: readonly string[]): string[] {
  const pieces = masks
    .flatMap(linesOf)
    .flatMap((line) => line.split(/::+/))
    .flatMap((piece) => linesOf(piece.replace(/^[\s\x85:]+/, '')));
  return [...new Set(pieces)].toSorted((a, b) => b.length - a.length);
}

function commandFor(mask: string): string {
  const data = combiningStart.test(mask) ? `\n${mask}` : mask;
  return `::add-mask::${data.replaceAll(/[%\r\n]/g, encodeURIComponent)}\n`;
}
