import { wordsOf } from './words.ts';

// The pure libraries compile without the types of a host. These two classes have no side effects and exist on every supported
// host, so they are declared here.
declare const TextEncoder: new () => {
  encode(text: string): Uint8Array<ArrayBuffer>;
  encodeInto(text: string, bytes: Uint8Array): { readonly written: number };
};
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const encoder = new TextEncoder();
// `ignoreBOM` keeps a leading U+FEFF. Without it, decoding would remove the character from a value.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Up to this length, a loop over the characters is faster than a native call. */
const shortStringMax = 48;

const none = new Uint8Array(0);

/** Encodes a string in UTF-8. An unpaired surrogate becomes U+FFFD, as on the web platform. */
export function encodeUtf8(text: string): Uint8Array<ArrayBuffer> {
  if (text === '') return none;
  if (text.length > shortStringMax) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit > 0x7f) return encoder.encode(text);
    bytes[i] = unit;
  }
  return bytes;
}

/** Encodes a string into existing bytes, which need three bytes for each UTF-16 unit. Returns the number of written bytes. */
export function encodeUtf8Into(text: string, bytes: Uint8Array): number {
  return encoder.encodeInto(text, bytes).written;
}

/** Decodes UTF-8. Throws a `TypeError` on malformed bytes. */
export function decodeUtf8(bytes: Uint8Array): string {
  return bytes.length === 0 ? '' : decoder.decode(bytes);
}

/**
 * A cache of recently decoded short ASCII names, indexed by a hash of their bytes. The same namespaces, principals and variable
 * names occur repeatedly. A hit costs a third of the decoding and allocates nothing.
 */
const recentCount = 1024;
const recent: string[] = Array.from({ length: recentCount }, () => '');

// Look up the global once, because some hosts look up globals slowly.
const { imul } = Math;

/**
 * Like {@link decodeUtf8} for the bytes from `start` to `end`, but with a cache. Use it for names and not for values, because some
 * strings stay in memory.
 */
export function decodeName(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > shortStringMax) return decoder.decode(bytes.subarray(start, end));
  let hash = length;
  for (let i = start; i < end; i++) {
    const byte = bytes[i]!;
    if (byte > 0x7f) return decoder.decode(bytes.subarray(start, end));
    hash = (imul(hash, 31) + byte) | 0;
  }
  const place = (hash ^ (hash >>> 10)) & (recentCount - 1);
  const known = recent[place]!;
  if (known.length === length && isAsciiOf(bytes, start, known)) return known;
  return (recent[place] = asciiOf(bytes, start, length));
}

/** An array of each length for the characters of a name. */
const codesOfLength = Array.from({ length: shortStringMax + 1 }, (_, length) => Array.from({ length }, () => 0));

/** Faster than the decoder, which is a native call. Appending single characters would create a string for each step. */
function asciiOf(bytes: Uint8Array, start: number, length: number): string {
  const codes = codesOfLength[length]!;
  for (let i = 0; i < length; i++) codes[i] = bytes[start + i]!;
  return String.fromCharCode(...codes);
}

function isAsciiOf(bytes: Uint8Array, start: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) if (bytes[start + i] !== text.charCodeAt(i)) return false;
  return true;
}

/** Whether bytes are valid UTF-8. ASCII, the most frequent case, is checked without decoding. */
export function isUtf8(bytes: Uint8Array): boolean {
  if (isAscii(bytes)) return true;
  try {
    decodeUtf8(bytes);
    return true;
  } catch {
    return false;
  }
}

function isAscii(bytes: Uint8Array): boolean {
  const { length } = bytes;
  let i = 0;
  let bits = 0;
  if (length > shortStringMax) {
    const words = wordsOf(bytes);
    for (; i + 4 <= length; i += 4) bits |= words.getInt32(i, true);
  }
  for (; i < length; i++) bits |= bytes[i]!;
  return (bits & 0x8080_8080) === 0;
}
