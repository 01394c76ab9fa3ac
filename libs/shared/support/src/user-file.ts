import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** Browsers and Node.js both have this class. */
declare const TextDecoder: new (label: string, options: { fatal: boolean }) => { decode(bytes: Uint8Array): string };

/** The cause and the remedy for a file that cannot be decoded. */
export const notTextProblem =
  'the text is not UTF-8, or UTF-16 with a byte order mark. Save the file as UTF-8. If it is encrypted or compressed, decrypt or unpack it';

/** UTF-8, unless a byte order mark names UTF-16, which `>` writes in Windows PowerShell 5. */
export function encodingOfUserFile(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  return getBOMEncoding(bytes) ?? 'utf-8';
}

/** The text of a file that a user has written, without its byte order mark. Null if it has invalid bytes. */
export function decodeUserFile(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encodingOfUserFile(bytes), { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}
