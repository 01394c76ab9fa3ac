import { getFips } from 'node:crypto';

import type { CipherName } from '@env-cli/encryption';

export interface CipherChoice {
  /** The cipher of new data keys. Defaults to `auto`. */
  readonly cipher?: CipherName | 'auto';
}

/**
 * The cipher of a new data key. `present` is that of the newest key, or null in a cluster without keys. A cluster never changes
 * its cipher by itself, because some operators must use AES.
 */
export function cipherOfNewKey({ cipher = 'auto' }: CipherChoice, present: CipherName | null): CipherName {
  if (cipher !== 'auto') return cipher;
  return present ?? (getFips() === 1 ? 'aes-256-gcm' : 'chacha20-poly1305');
}
