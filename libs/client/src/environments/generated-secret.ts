import { randomBytes, randomInt } from 'node:crypto';

import { EnvCliError } from '../errors/error.ts';

const formats = ['alphanumeric', 'hex', 'base64', 'base64url'] as const;
const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
const randomBytesMin = 12;
const randomBytesMax = 1024;

export interface GenerateOptions {
  /** Defaults to `alphanumeric`, which needs no quotes in a URL, a shell or a file. */
  readonly format?: 'alphanumeric' | 'hex' | 'base64' | 'base64url';
  /** The randomness in bytes, from 12 to 1,024. Defaults to 32. */
  readonly bytes?: number;
}

/** A random secret for a write. The client creates it, so each retry sends the same value. Throws INVALID_FIELD. */
export function generateSecret({ format = 'alphanumeric', bytes = 32 }: GenerateOptions = {}): {
  readonly value: string;
  readonly secret: true;
} {
  if (!formats.includes(format) || !Number.isInteger(bytes) || bytes < randomBytesMin || bytes > randomBytesMax) {
    const message = `a generated secret has ${randomBytesMin} to ${randomBytesMax} bytes, and one of the formats ${formats.join(', ')}`;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message });
  }
  if (format !== 'alphanumeric') return { value: randomBytes(bytes).toString(format), secret: true };
  const length = Math.ceil((bytes * 8) / Math.log2(alphabet.length));
  return { value: Array.from({ length }, () => alphabet[randomInt(alphabet.length)]).join(''), secret: true };
}
