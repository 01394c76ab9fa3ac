import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';

/** Maximum number of certificates in a chain. */
const chainLengthMax = 10;

const pemBlock = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Returns all certificates of a PEM file. */
export function certificatesIn(pem: Buffer): X509Certificate[] {
  return [...pem.toString('latin1').matchAll(pemBlock)].map(([block]) => new X509Certificate(block));
}

/**
 * Returns the chain that a peer presented. Its own certificate comes first, and each certificate is followed by that of its
 * issuer if it is known.
 */
export function chainOf(peerCertificate: Partial<DetailedPeerCertificate>): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next: Partial<DetailedPeerCertificate> | undefined = peerCertificate;
  // A root certificate is its own issuer.
  while (next?.raw !== undefined && chain.length < chainLengthMax) {
    const certificate = new X509Certificate(next.raw);
    if (certificate.fingerprint256 === chain.at(-1)?.fingerprint256) break;
    chain.push(certificate);
    next = next.issuerCertificate;
  }
  return chain;
}

/**
 * Returns the time until which a verified chain is trusted, in milliseconds since 1970: the earliest expiry of the peer's
 * certificates and of the CA that signed them.
 *
 * Returns 0 if none of the CAs signed any certificate of the chain. Node.js finds the issuers in a chain by their names, so this
 * function also checks their signatures. A certificate of another CA can contain the same names.
 */
export function trustedUntilMs(chain: readonly X509Certificate[], authorities: readonly X509Certificate[]): number {
  let chainEndMs = Infinity;
  for (const [at, certificate] of chain.entries()) {
    const previous = chain[at - 1];
    if (previous !== undefined && !(certificate.ca && isSignedBy(previous, certificate))) return 0;
    chainEndMs = Math.min(chainEndMs, Date.parse(certificate.validTo));
    // During a renewal, a CA has two valid certificates.
    const ends = authorities
      .filter((authority) => isSameOrIssuer(authority, certificate))
      .map(({ validTo }) => Date.parse(validTo));
    if (ends.length > 0) return Math.min(chainEndMs, Math.max(...ends));
  }
  return 0;
}

/** The earliest end in milliseconds since 1970. A renewed certificate with the same subject and key replaces the earlier one. */
export function firstEndMsOf(certificates: readonly X509Certificate[]): number {
  const renewals = Map.groupBy(
    certificates,
    ({ subject, publicKey }) => `${subject} ${publicKey.export({ type: 'spki', format: 'der' }).toString('base64')}`,
  );
  return Math.min(...[...renewals.values()].map((same) => Math.max(...same.map(({ validTo }) => Date.parse(validTo)))));
}

function isSameOrIssuer(authority: X509Certificate, certificate: X509Certificate): boolean {
  return authority.fingerprint256 === certificate.fingerprint256 || isSignedBy(certificate, authority);
}

/** Whether `issuer` signed a certificate. A root certificate signed itself. */
export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/**
 * Appends the root CA to a single certificate that it has signed. OpenSSL would send the same chain, but would search and verify it
 * again in each handshake. Returns other files unchanged.
 */
export function withRoot({ cert, ca }: { readonly cert: Buffer; readonly ca: Buffer }): Buffer {
  const [own, ...intermediates] = certificatesIn(cert);
  if (own === undefined || intermediates.length > 0 || isSignedBy(own, own)) return cert;
  const issuers = certificatesIn(ca).filter((issuer) => isSignedBy(own, issuer));
  // During a renewal, a CA has two certificates, and the choice depends on the time.
  const [root] = issuers;
  if (root === undefined || issuers.length > 1 || !isSignedBy(root, root)) return cert;
  return Buffer.concat([cert, Buffer.from(`\n${root.toString()}`)]);
}
