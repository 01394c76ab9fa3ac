import { getFips } from 'node:crypto';

import type { CipherName } from '@env-cli/encryption';
import { ciphersLevel } from '@env-cli/environments';

export interface CipherChoice {
  /** The cipher of new data keys. Defaults to `auto`. */
  readonly cipher?: CipherName | 'auto';
}

/**
 * The cipher of a new data key. `present` is that of the newest key, or null in a cluster without keys. A cluster never changes
 * its cipher by itself, because some operators must use AES.
 */
export function cipherOfNewKey({ cipher = 'auto' }: CipherChoice, featureLevel: number, present: CipherName | null): CipherName {
  if (featureLevel < ciphersLevel) return 'aes-256-gcm';
  if (cipher !== 'auto') return cipher;
  return present ?? (getFips() === 1 ? 'aes-256-gcm' : 'chacha20-poly1305');
}
