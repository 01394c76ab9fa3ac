import { X509Certificate } from 'node:crypto';
import { isIP, SocketAddress } from 'node:net';

import type { JsonGeneralName } from '@peculiar/x509';

import { algorithm, type Credential, credentialOf, loadX509, newKeys, serial, signerOf, validity } from './x509.ts';

export type Holder =
  | { readonly memberId: number; readonly hosts: readonly string[] }
  | { readonly user: string }
  | { readonly region: string; readonly jurisdictions: readonly string[] };

/** The rest of the lifetime is the time in which an administrator can notice a failed renewal. */
const renewalShare = 2 / 3;

/** Creates a key and its certificate, which ends `days` from now. */
export async function issue(authority: Credential, holder: Holder, days: number, start?: Date): Promise<Credential> {
  const x509 = await loadX509();
  const signer = await signerOf(authority);
  const { privateKey, publicKey } = await newKeys();
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serial(),
    subject: `CN=${commonNameOf(holder)}`,
    issuer: signer.name,
    ...validity(days, start),
    signingAlgorithm: algorithm,
    publicKey,
    signingKey: signer.keys.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension(namesOf(holder)),
      await x509.AuthorityKeyIdentifierExtension.create(signer.keys.publicKey),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
    ],
  });
  return await credentialOf(certificate, privateKey);
}

/** Also true for a string that is no certificate. */
export function needsRenewal(certificate: string, nowMs: number): boolean {
  try {
    const { validFrom, validTo } = new X509Certificate(certificate);
    return nowMs - Date.parse(validFrom) >= (Date.parse(validTo) - Date.parse(validFrom)) * renewalShare;
  } catch {
    return true;
  }
}

/** The host names and IP addresses in a certificate. Throws for a string that is no certificate. */
export function hostsOf(certificate: string): readonly string[] {
  // Node.js quotes a name that contains a separator. No client can connect with such a name.
  const names = (new X509Certificate(certificate).subjectAltName ?? '').split(', ');
  return names.flatMap((name) => /^(?:DNS|IP Address):([^"]+)$/.exec(name)?.[1] ?? []).map(usualFormOf);
}

/** The form in which equal hosts are equal strings: `::1` for `0:0:0:0:0:0:0:1`, and names in lower case. */
export function usualFormOf(host: string): string {
  return isIP(host) === 6 ? new SocketAddress({ address: host, family: 'ipv6' }).address : host.toLowerCase();
}

/** The jurisdictions in the certificate of a region. Throws for a string that is no certificate. */
export function jurisdictionsOf(certificate: string): readonly string[] {
  const names = (new X509Certificate(certificate).subjectAltName ?? '').split(', ');
  return names.flatMap((name) => /^URI:env-cli:\/\/jurisdiction\/(.+)$/.exec(name)?.[1] ?? []);
}

function commonNameOf(holder: Holder): string {
  if ('user' in holder) return holder.user;
  return 'region' in holder ? `env-cli region ${holder.region}` : `env-cli member ${holder.memberId}`;
}

function namesOf(holder: Holder): JsonGeneralName[] {
  if ('region' in holder) {
    const paths = [`region/${holder.region}`, ...holder.jurisdictions.map((name) => `jurisdiction/${name}`)];
    return paths.map((path) => ({ type: 'url', value: `env-cli://${path}` }));
  }
  if ('user' in holder) return [{ type: 'url', value: `env-cli://principal/${holder.user}` }];
  const hosts = holder.hosts.map((host): JsonGeneralName => ({ type: isIP(host) === 0 ? 'dns' : 'ip', value: host }));
  return [{ type: 'url', value: `env-cli://member/${holder.memberId}` }, ...hosts];
}
