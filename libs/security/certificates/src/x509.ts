import type { webcrypto } from 'node:crypto';

/** A certificate and its private key, in PEM format. */
export interface Credential {
  readonly certificate: string;
  readonly key: string;
}

export interface Signer {
  readonly name: string;
  readonly keys: webcrypto.CryptoKeyPair;
}

type X509 = typeof import('@peculiar/x509');

/** NIST P-256: small keys, fast, and supported by every TLS library. */
export const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const dayMs = 86_400_000;
/** By default, certificates are valid from one hour before their creation, because clocks of machines differ. */
const backdatedMs = 3_600_000;

/** Loads the package at its first use, because most runs of a program create no certificate. */
export async function loadX509(): Promise<X509> {
  // @peculiar/x509 requires this import first.
  await import('reflect-metadata');
  return import('@peculiar/x509');
}

export function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

export async function signerOf(authority: Credential): Promise<Signer> {
  const x509 = await loadX509();
  const { subject, publicKey } = new x509.X509Certificate(authority.certificate);
  const privateKey = await crypto.subtle.importKey('pkcs8', x509.PemConverter.decode(authority.key)[0]!, algorithm, true, [
    'sign',
  ]);
  return { name: subject, keys: { privateKey, publicKey: await publicKey.export() } };
}

export async function credentialOf(
  certificate: InstanceType<X509['X509Certificate']>,
  key: webcrypto.CryptoKey,
): Promise<Credential> {
  const { PemConverter } = await loadX509();
  const pem = PemConverter.encode(await crypto.subtle.exportKey('pkcs8', key), 'PRIVATE KEY');
  return { certificate: `${certificate.toString('pem')}\n`, key: `${pem}\n` };
}

export function validity(days: number, start?: Date): { notBefore: Date; notAfter: Date } {
  return { notBefore: start ?? new Date(Date.now() - backdatedMs), notAfter: new Date(Date.now() + days * dayMs) };
}

/** 127 random bits (RFC 5280 §4.1.2.2 requires a positive number), as hexadecimal digits. */
export function serial(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[0] = (bytes[0]! & 0x7f) | 0x40;
  return Buffer.from(bytes).toString('hex');
}
