/**
 * Converts bytes to a string with one character per byte (U+0000 … U+00FF). The string can be the key of a `Map`, and strings
 * sort like their bytes. The result for ASCII bytes is the ASCII string.
 */
export function binaryString(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

/** Converts a {@link binaryString} back to bytes. */
export function bytesOfBinaryString(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}
