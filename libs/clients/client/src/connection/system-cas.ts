import { readFileSync } from 'node:fs';
import * as nodeTls from 'node:tls';

/** The files of Debian and Alpine, of Fedora, and of SUSE. */
const bundles = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/ca-bundle.pem'];

/** The CAs of the operating system, of Node.js and of `NODE_EXTRA_CA_CERTS`, as PEM. */
export function systemCas(): readonly string[] {
  const { getCACertificates, rootCertificates } = nodeTls as Partial<typeof nodeTls>;
  if (getCACertificates !== undefined) return [...getCACertificates('system'), ...getCACertificates()];
  // Node.js before 22.15 can read neither the store of the system nor its own extra CAs.
  const { SSL_CERT_FILE: bundle, NODE_EXTRA_CA_CERTS: extra } = process.env;
  const files = [...(bundle ? [bundle] : bundles), ...(extra ? [extra] : [])];
  return [...rootCertificates!, ...files.flatMap(contentOf)];
}

function contentOf(file: string): string[] {
  try {
    return [readFileSync(file, 'utf8')];
  } catch {
    return [];
  }
}
