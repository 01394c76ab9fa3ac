type Sodium = (typeof import('libsodium-wrappers'))['default'];

let loaded: Promise<Sodium> | undefined;

/** Only a member that writes a secret to GitHub needs this library. */
export function loadSodium(): Promise<Sodium> {
  return (loaded ??= import('libsodium-wrappers').then(({ default: sodium }) => sodium.ready.then(() => sodium)));
}

/** Encrypts a value for the owner of a public key. The key and the result are in Base64. */
export async function sealedBoxOf(value: string, publicKey: string): Promise<string> {
  const sodium = await loadSodium();
  return Buffer.from(sodium.crypto_box_seal(Buffer.from(value), Buffer.from(publicKey, 'base64'))).toString('base64');
}
