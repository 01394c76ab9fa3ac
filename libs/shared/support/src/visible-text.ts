/** Escapes line breaks and control characters, so that stored text cannot control the terminal. */
export function oneLine(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu,
    (character) => escapes[character] ?? `\\u{${character.codePointAt(0)!.toString(16)}}`,
  );
}

const escapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/**
 * Characters that JSON and YAML allow in strings, but that control a terminal, break a line, reorder text or are invisible. The joiners U+200C and
 * U+200D remain, because Persian, Indian scripts and emoji need them.
 */
export const hiddenCharacters = /(?![\u200C\u200D])[\u007F-\u009F\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Escapes {@link hiddenCharacters} in JSON text. A parser reads the same values. */
export function escapeHidden(json: string): string {
  // Nearly all text is ASCII, for which this test is several times faster than the search.
  if (!/[\u007F-\uFFFF]/.test(json)) return json;
  return json.replace(hiddenCharacters, (character) =>
    character.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}
