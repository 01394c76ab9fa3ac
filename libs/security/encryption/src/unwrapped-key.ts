import { createSecretKey, type KeyObject, randomBytes } from 'node:crypto';

import { keyCheckBytes, type WrappedKey } from '@env-cli/environments';
import { equalBytes } from '@env-cli/support';

import { type CipherName, cipherNames } from './cipher-names.ts';
import { builtInCipher, type Cipher } from './cipher.ts';
import type { MasterKey } from './master-key.ts';
import { checkOf, keyBytes } from './sealing.ts';

/** A key in plain text, in the memory of this process, and its wrapped form. */
export interface UnwrappedKey {
  readonly key: KeyObject;
  /** Only data keys use it. */
  readonly cipher: Cipher;
  readonly wrapped: WrappedKey;
}

export const hashKeyPurpose = 'hash key';

export function dataKeyPurpose(id: number): string {
  return `data key ${id}`;
}

/** Creates a random key and wraps it. */
export async function createKey(master: MasterKey, purpose: string, cipher: CipherName = 'aes-256-gcm'): Promise<WrappedKey> {
  const bytes = randomBytes(keyBytes);
  return { wrapped: await master.wrap(purpose, bytes), check: checkFor(bytes, purpose, cipher) };
}

/** Wraps the same key with another master key. */
export async function rewrapKey(master: MasterKey, purpose: string, { key, cipher }: UnwrappedKey): Promise<WrappedKey> {
  const bytes = key.export();
  return { wrapped: await master.wrap(purpose, bytes), check: checkFor(bytes, purpose, cipher.name) };
}

/** Unwraps a key with the first master key that fits. Null if none does. */
export async function unwrapWithAny(
  masters: readonly MasterKey[],
  purpose: string,
  wrapped: WrappedKey,
  loadCipher: (name: CipherName, key: KeyObject) => Cipher | Promise<Cipher> = builtInCipher,
): Promise<UnwrappedKey | null> {
  for (const master of masters) {
    const bytes = await master.unwrap(purpose, wrapped.wrapped);
    // A master key command can return any bytes. The check value shows whether they are the key.
    if (bytes?.length !== keyBytes) continue;
    const name = cipherNames.find((cipher) => equalBytes(checkFor(bytes, purpose, cipher), wrapped.check));
    if (name === undefined) continue;
    const key = createSecretKey(bytes);
    return { key, cipher: await loadCipher(name, key), wrapped };
  }
  return null;
}

/** The check value is the only record of the cipher. A change on a disk therefore cannot make a member use a key with another one. */
function checkFor(bytes: Uint8Array, purpose: string, cipher: CipherName): Uint8Array {
  return checkOf(bytes, cipher === 'aes-256-gcm' ? purpose : `${purpose} for ${cipher}`, keyCheckBytes);
}
