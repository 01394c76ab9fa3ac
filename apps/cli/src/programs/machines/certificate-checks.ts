import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

import { refusedError } from '../../errors/cli-error.ts';
import type { Comparison } from './plan.ts';

/** Empty for a damaged file. */
function certificatesOf(pem: Buffer | string | undefined): X509Certificate[] {
  try {
    const blocks = String(pem).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

function isTrusted(chain: Buffer | string | undefined, authorities: Buffer | string | undefined): boolean {
  return certificatesOf(authorities).some(({ publicKey }) => certificatesOf(chain).some((each) => each.verify(publicKey)));
}

export function hasExpired(pem: string, now: Date): boolean {
  const [own] = certificatesOf(pem);
  return own !== undefined && Date.parse(own.validTo) < now.getTime();
}

/** The server checks the files of one member. This checks that the members accept each other, also while `serving` have their old files. */
export function checkCertificates(members: readonly Comparison[], serving: readonly Comparison[]): void {
  for (const { wanted, found } of members) {
    const { 'member.pem': chain, 'ca.pem': authorities } = wanted.files;
    const { name } = wanted.member;
    const stranger = members.find((other) => !isTrusted(chain, other.wanted.files['ca.pem']));
    if (stranger !== undefined)
      throw refusedError(
        `${name}/member.pem was not signed by a CA in ${stranger.wanted.member.name}/ca.pem. Restore these files. For new certificates, run 'env-cli cluster renew'`,
      );
    const own = certificatesOf(chain)[0]!;
    const host = wanted.configuration.apiAddress.replace(/^\[|\]?:\d+$/g, '');
    if (found.record.digest !== wanted.digest && (isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) === undefined)
      throw refusedError(`${name}/member.pem is not valid for ${host}. Correct the certificate or server.advertise`);
    const peer = serving.find(
      (other) =>
        other.wanted !== wanted &&
        !(isTrusted(chain, other.found.authorities) && isTrusted(other.found.certificate, authorities)),
    );
    if (peer !== undefined)
      throw refusedError(
        `with the certificates of ${name}, it could not connect to the running member ${peer.wanted.member.id}. To change the CA in steps, run 'env-cli cluster renew' with --new-ca`,
      );
  }
}
