/** Browsers and Node.js both have this class and this function. */
declare const TextDecoder: new (label: string, options: { ignoreBOM: boolean }) => { decode(bytes: Uint8Array): string };
declare function atob(base64: string): string;

/** Number of bytes that become the arguments of one call. */
const chunkBytes = 8_192;

/** Replaces invalid bytes by U+FFFD. */
export function decodeUnicode(
  bytes: Uint8Array,
  encoding: 'utf-8' | 'utf-16le' | 'utf-16be',
  { keepsMark = false } = {},
): string {
  return new TextDecoder(encoding, { ignoreBOM: keepsMark }).decode(bytes);
}

/** Decodes ISO 8859-1. `TextDecoder` uses Windows-1252 for this name. */
export function decodeLatin1(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += chunkBytes) text += String.fromCodePoint(...bytes.subarray(at, at + chunkBytes));
  return text;
}

/** Decodes base64 with padding, which can be divided into lines. Returns null for other text. */
export function decodeBase64(text: string): Uint8Array | null {
  const base64 = text.replace(/\s+/g, '');
  if (base64.length % 4 !== 0 || /[^A-Za-z0-9+/]/.test(base64.replace(/==?$/, ''))) return null;
  const binary = atob(base64);
  return new Uint8Array(binary.length).map((_, at) => binary.codePointAt(at)!);
}
