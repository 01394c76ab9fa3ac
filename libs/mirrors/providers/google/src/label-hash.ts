import { createHash } from 'node:crypto';

/**
 * A short hash as the value of a label. It starts with a letter, because the filters of Google could take other values for numbers, such as
 * `12e34`.
 */
export function labelHash(text: string): string {
  return `h${createHash('sha256').update(text).digest('hex').slice(0, 32)}`;
}
