/** Browsers and Node.js both have this class. */
declare const TextDecoder: new (label: string, options: { ignoreBOM: boolean }) => { decode(bytes: Uint8Array): string };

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
