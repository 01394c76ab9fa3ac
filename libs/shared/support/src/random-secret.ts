import { hexOf } from './bytes.ts';

/** The first one is the default, because it needs no quotes in a URL, a shell or a file. */
export const secretFormats = ['alphanumeric', 'hex', 'base64', 'base64url'] as const;
export type SecretFormat = (typeof secretFormats)[number];

/** The randomness of a generated secret. */
export const secretBytes = { min: 12, usual: 32, max: 1024 } as const;

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';

/** A secret with at least `bytes` bytes of randomness. `random` must return that many bytes of a cryptographic source. */
export function randomSecret(format: SecretFormat, bytes: number, random: (count: number) => Uint8Array): string {
  if (format === 'hex') return hexOf(random(bytes));
  if (format === 'base64url') return base64Of(random(bytes), `${alphabet}-_`);
  if (format === 'base64') return base64Of(random(bytes), `${alphabet}+/`).padEnd(Math.ceil(bytes / 3) * 4, '=');
  const length = Math.ceil((bytes * 8) / Math.log2(alphabet.length));
  let secret = '';
  // Six bits beyond the alphabet are dropped. A remainder would prefer its first characters.
  while (secret.length < length) for (const byte of random(length - secret.length)) secret += alphabet[byte & 63] ?? '';
  return secret;
}

function base64Of(bytes: Uint8Array, digits: string): string {
  let text = '';
  for (let bit = 0; bit < bytes.length * 8; bit += 6) {
    const pair = (bytes[bit >> 3]! << 8) | (bytes[(bit >> 3) + 1] ?? 0);
    text += digits[(pair >> (10 - (bit & 7))) & 63];
  }
  return text;
}
