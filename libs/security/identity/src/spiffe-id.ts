import { principalBytesMax } from './subject.ts';

/** https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md, sections 2.1 and 2.2. */
const spiffeId = /^spiffe:\/\/([a-z0-9._-]{1,255})((?:\/[A-Za-z0-9._-]+)+)$/;

/** Node.js quotes names that contain a separator. */
const alternativeName = /(?:[^\s",]|"(?:[^"\\]|\\.)*")(?:[^",]|"(?:[^"\\]|\\.)*")*/g;

export interface SpiffeId {
  /** The whole id, which is also the principal. */
  readonly id: string;
  readonly trustDomain: string;
}

/**
 * Returns the SPIFFE ID in the subject alternative names of a certificate, in the format of Node.js.
 *
 * Null if there is none, if the certificate contains another URI too (X509-SVID.md, section 2), or if the id has more than 256
 * bytes. An id without a path names a trust domain, not a workload.
 */
export function spiffeIdIn(subjectAltName: string): SpiffeId | null {
  const uris = [...subjectAltName.matchAll(alternativeName)].map(([name]) => name).filter((name) => name.startsWith('URI:'));
  const id = uris[0]?.slice('URI:'.length) ?? '';
  const [, trustDomain, path = ''] = spiffeId.exec(id) ?? [];
  if (uris.length !== 1 || trustDomain === undefined || id.length > principalBytesMax) return null;
  return path.split('/').some((segment) => segment === '.' || segment === '..') ? null : { id, trustDomain };
}
