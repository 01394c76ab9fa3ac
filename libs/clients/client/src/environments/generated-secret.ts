import { randomBytes } from 'node:crypto';

import { randomSecret, secretBytes, secretFormats } from '@env-cli/support';

import { EnvCliError } from '../errors/error.ts';

export interface GenerateOptions {
  /** Defaults to `alphanumeric`, which needs no quotes in a URL, a shell or a file. */
  readonly format?: 'alphanumeric' | 'hex' | 'base64' | 'base64url';
  /** The randomness in bytes, from 12 to 1,024. Defaults to 32. */
  readonly bytes?: number;
}

/** A random secret for a write. The client creates it, so each retry sends the same value. Throws INVALID_FIELD. */
export function generateSecret({ format = 'alphanumeric', bytes = secretBytes.usual }: GenerateOptions = {}): {
  readonly value: string;
  readonly secret: true;
} {
  const { min, max } = secretBytes;
  if (!secretFormats.includes(format) || !Number.isInteger(bytes) || bytes < min || bytes > max) {
    const message = `a generated secret has ${min} to ${max} bytes, and one of the formats ${secretFormats.join(', ')}`;
    throw new EnvCliError({ reason: 'INVALID_FIELD', message });
  }
  return { value: randomSecret(format, bytes, randomBytes), secret: true };
}
