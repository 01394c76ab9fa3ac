import { isIP } from 'node:net';
import { connect, type PeerCertificate } from 'node:tls';

import { urlOf } from './address.ts';

/** Time limit in milliseconds for reading the certificate of a member. */
const readTimeoutMs = 1_000;
/** Maximum length of the names in a message. The certificate is not verified, so it can contain anything. */
const namesLengthMax = 200;

/** Explains why the client rejected the certificate of the member at `host:port`, and how to correct the certificate. */
export async function memberCertificateCause(address: string, problem: 'expired' | 'misnamed'): Promise<string> {
  const { valid_to: end = '', subjectaltname: names = '' } = await certificateAt(address);
  const id = /URI:env-cli:\/\/member\/(\d{1,10})/.exec(names)?.[1] ?? 'ID';
  const renew = `env-cli certs member ${id} --renew`;
  if (problem === 'expired') {
    const endMs = Date.parse(end);
    // Otherwise a CA in the chain has expired, or the certificate could not be read.
    if (!(endMs <= Date.now())) return 'the certificate of the member has expired, or that of its CA: renew it';
    return `the certificate of the member has expired, at ${new Date(endMs).toISOString()}: renew it with '${renew}', or all certificates with 'env-cli cluster renew FOLDER'`;
  }
  const hosts = [...names.matchAll(/(?:DNS|IP Address):([\w.:*-]+)/g)].map(([, host]) => host).join(' ');
  const only = hosts === '' ? '' : `, only for ${hosts.slice(0, namesLengthMax)}`;
  return `the certificate of the member is not valid for this address${only}: use another address, or run '${renew} --host HOST…'`;
}

/** Explains why the server at `host:port` accepts no connection without TLS. Null if it presents no certificate. */
export async function tlsRequiredCause(address: string): Promise<string | null> {
  const { raw, subjectaltname: names = '' } = await certificateAt(address);
  if (raw === undefined) return null;
  const setCa = 'set caFile (--ca) to the certificate of its CA';
  return names.includes('URI:env-cli://member/')
    ? `the member uses TLS: ${setCa}`
    : `the server uses TLS: write ${urlOf(address)} if it is a reverse proxy, or ${setCa}`;
}

/** Reads a certificate without verifying it. The connection carries no data and no client certificate. Empty after a failure. */
function certificateAt(address: string): Promise<Partial<PeerCertificate>> {
  const colon = address.lastIndexOf(':');
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
  const server = { host, port: Number(address.slice(colon + 1)), ...(isIP(host) === 0 && { servername: host }) };
  return new Promise((resolve) => {
    const socket = connect({ ...server, ALPNProtocols: ['h2', 'http/1.1'], rejectUnauthorized: false, timeout: readTimeoutMs });
    const end = (certificate: Partial<PeerCertificate>): void => {
      resolve(certificate);
      socket.destroy();
    };
    socket.once('secureConnect', () => end(socket.getPeerCertificate()));
    socket.on('error', () => end({})).on('timeout', () => end({}));
  });
}
