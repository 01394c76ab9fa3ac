import { constants } from 'node:crypto';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import type { RegionIdentity } from '@env-cli/regions';
import type { Log } from '../../base/observability/log.ts';
import { certificatesIn, chainOf, trustedUntilMs } from '../../base/tls/certificate-chain.ts';
import { readRegionCertificate, type RegionCertificate, regionIdentityIn } from '../../base/tls/region-certificate.ts';
import { fileStampOf, type TlsPaths, TlsProblem } from '../../base/tls/tls-files.ts';
import { Listeners } from '../../member/listeners.ts';

/** The other side of a connection. */
export interface VerifiedPeer {
  readonly identity: RegionIdentity;
  /** False after its certificate has expired, or the files of this member have changed. */
  isCurrent(): boolean;
}

/** The certificate of this region and the CAs of all regions. */
export class RegionTls {
  readonly reloaded = new Listeners<void>();
  readonly #paths: TlsPaths;
  readonly #log: Log;
  #certificate: RegionCertificate;
  #stamp = '';

  constructor(paths: TlsPaths, certificate: RegionCertificate, log: Log) {
    this.#paths = paths;
    this.#certificate = certificate;
    this.#log = log;
  }

  get certificate(): RegionCertificate {
    return this.#certificate;
  }

  get contextOptions(): SecureContextOptions {
    const { ca, cert, key } = this.#certificate;
    // OpenSSL does not verify the certificate again when a session resumes.
    return { ca, cert, key, minVersion: 'TLSv1.3', secureOptions: constants.SSL_OP_NO_TICKET };
  }

  /** Reads the files if they have changed. Invalid files are logged and ignored. */
  refresh(): void {
    const { caFile, certFile, keyFile } = this.#paths;
    const stamp = fileStampOf([caFile, certFile, keyFile]);
    if (stamp === this.#stamp) return;
    this.#stamp = stamp;
    try {
      const next = readRegionCertificate(this.#paths, this.#certificate.identity.name, Date.now());
      if (next.cert.equals(this.#certificate.cert) && next.ca.equals(this.#certificate.ca)) return;
      this.#certificate = next;
      this.reloaded.notify();
      this.#log.info(`a new certificate of the region is in use, valid until ${new Date(next.validToMs).toISOString()}`);
    } catch (error) {
      const problem = error instanceof TlsProblem ? error.message : `${caFile} or ${certFile} contains a damaged certificate`;
      this.#log.error(`${problem}. The member continues with the previous certificate of its region`);
    }
  }

  /** Returns the peer, or the problem of its certificate. `used` was the own certificate when the handshake began. */
  peerOf(socket: TLSSocket, used: RegionCertificate): VerifiedPeer | string {
    if (!socket.authorized) return certificateProblemOf(socket);
    const shown = socket.getPeerCertificate(true);
    const identity = regionIdentityIn(shown.subjectaltname);
    if (identity === null) return 'names no valid region. Create it with `env-cli certs region`';
    const untilMs = trustedUntilMs(chainOf(shown), certificatesIn(this.#certificate.ca));
    return { identity, isCurrent: () => used === this.#certificate && Date.now() <= untilMs };
  }
}

/** Completes the sentence "the certificate …". */
export function certificateProblemOf({ authorizationError }: TLSSocket): string {
  const code = String(authorizationError);
  if (code === 'CERT_HAS_EXPIRED') return 'has expired. Renew it';
  if (code === 'CERT_NOT_YET_VALID') return 'is not valid yet. Check the clocks';
  return `was not signed by a trusted CA (${code}). Check distributed.region_ca_file in both regions`;
}
